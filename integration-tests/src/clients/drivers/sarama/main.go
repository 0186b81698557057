// The driver for sarama.
package main

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	. "drivers/driver"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"
)

type client struct{}

func main() { Main(client{}) }

func newConfig() *sarama.Config {
	config := sarama.NewConfig()
	config.Net.SASL.Enable = Password != ""
	config.Net.SASL.User = User
	config.Net.SASL.Password = Password
	config.Net.SASL.Mechanism = sarama.SASLMechanism(Mechanism)
	config.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &scramClient{} }
	return config
}

// Sarama leaves the SCRAM messages to the application.
type scramClient struct{ *scram.ClientConversation }

func (c *scramClient) Begin(user, password, authorizationID string) error {
	hash := map[string]scram.HashGeneratorFcn{"SCRAM-SHA-256": scram.SHA256, "SCRAM-SHA-512": scram.SHA512}[Mechanism]
	c.ClientConversation = Must(hash.NewClient(user, password, authorizationID)).NewConversation()
	return nil
}

func idempotentConfig() *sarama.Config {
	config := newConfig()
	config.Net.MaxOpenRequests = 1
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	return config
}

func newAdmin() sarama.ClusterAdmin {
	return Must(sarama.NewClusterAdmin(Brokers, newConfig()))
}

func encoder(text *string) sarama.Encoder {
	if text == nil {
		return nil
	}
	return sarama.StringEncoder(*text)
}

func (client) Create(topic string) {
	Check(newAdmin().CreateTopic(topic, &sarama.TopicDetail{NumPartitions: 3, ReplicationFactor: -1}, false))
}

func (client) Produce(topic, codec string, records []Record) {
	config := idempotentConfig()
	Check(config.Producer.Compression.UnmarshalText([]byte(codec)))
	send(Must(sarama.NewSyncProducer(Brokers, config)), topic, records)
}

func send(producer sarama.SyncProducer, topic string, records []Record) {
	var messages []*sarama.ProducerMessage
	for _, r := range records {
		message := &sarama.ProducerMessage{
			Topic: topic, Partition: r.Partition, Key: encoder(r.Key), Value: encoder(r.Value),
			Timestamp: time.UnixMilli(r.Timestamp),
		}
		for _, h := range r.Headers {
			message.Headers = append(message.Headers, sarama.RecordHeader{Key: []byte(h[0]), Value: []byte(h[1])})
		}
		messages = append(messages, message)
	}
	if failures, ok := producer.SendMessages(messages).(sarama.ProducerErrors); ok {
		Check(failures[0])
	}
}

// printer prints records until none remain, and then ends the session.
type printer struct {
	remaining atomic.Int64
	stop      context.CancelFunc
}

func (*printer) Setup(sarama.ConsumerGroupSession) error { return nil }

func (*printer) Cleanup(session sarama.ConsumerGroupSession) error {
	session.Commit()
	return nil
}

func (p *printer) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for m := range claim.Messages() {
		headers := [][2]string{}
		for _, header := range m.Headers {
			headers = append(headers, [2]string{string(header.Key), string(header.Value)})
		}
		Print(Record{
			Partition: m.Partition, Offset: m.Offset, Key: Text(m.Key), Value: Text(m.Value),
			Headers: headers, Timestamp: m.Timestamp.UnixMilli(),
		})
		session.MarkMessage(m, "")
		if p.remaining.Add(-1) == 0 {
			p.stop()
		}
	}
	return nil
}

func (client) Consume(topic, group string, count int, protocol string) {
	config := newConfig()
	if protocol == "read_committed" {
		config.Consumer.IsolationLevel = sarama.ReadCommitted
	}
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	consumer := Must(sarama.NewConsumerGroup(Brokers, group, config))
	ctx, stop := context.WithCancel(context.Background())
	handler := &printer{stop: stop}
	handler.remaining.Store(int64(count))
	for ctx.Err() == nil {
		Check(consumer.Consume(ctx, []string{topic}, handler))
	}
	Check(consumer.Close())
}

func (client) Change(topic string) {
	admin := newAdmin()
	retention := "86400000"
	changes := map[string]sarama.IncrementalAlterConfigsEntry{
		"retention.ms": {Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &retention},
	}
	Check(admin.CreatePartitions(topic, 5, nil, false))
	Check(admin.IncrementalAlterConfig(sarama.TopicResource, topic, changes, false))
	Check(admin.DeleteRecords(topic, map[int32]int64{0: 150}))
}

func (client) Describe(topic, group string) map[string]any {
	admin := newAdmin()
	retention := sarama.ConfigResource{Type: sarama.TopicResource, Name: topic, ConfigNames: []string{"retention.ms"}}
	committed := Must(admin.ListConsumerGroupOffsets(group, map[string][]int32{topic: {0}}))
	return map[string]any{
		"partitions": len(Must(admin.DescribeTopics([]string{topic}))[0].Partitions),
		"retention":  Must(admin.DescribeConfig(retention))[0].Value,
		"start":      Must(Must(sarama.NewClient(Brokers, newConfig())).GetOffset(topic, 0, sarama.OffsetOldest)),
		"committed":  committed.GetBlock(topic, 0).Offset,
		"state":      strings.ToLower(Must(admin.DescribeConsumerGroups([]string{group}))[0].State),
	}
}

func (client) List() (topics, groups []string) {
	admin := newAdmin()
	return slices.Collect(maps.Keys(Must(admin.ListTopics()))), slices.Collect(maps.Keys(Must(admin.ListConsumerGroups())))
}

func (client) Delete(topic, group string) {
	admin := newAdmin()
	Check(admin.DeleteConsumerGroup(group))
	Check(admin.DeleteTopic(topic))
}

func (client) Transaction(topic string, commit bool, records []Record) {
	config := idempotentConfig()
	config.Producer.Transaction.ID = topic
	producer := Must(sarama.NewSyncProducer(Brokers, config))
	Check(producer.BeginTxn())
	send(producer, topic, records)
	if commit {
		Check(producer.CommitTxn())
	} else {
		Check(producer.AbortTxn())
	}
}
