// The driver for franz-go.
package main

import (
	"context"
	"fmt"
	"log"
	"strings"
	"sync"
	"time"

	. "drivers/driver"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

var ctx = context.Background()

var mechanisms = map[string]sasl.Mechanism{
	"PLAIN":         plain.Auth{User: User, Pass: Password}.AsMechanism(),
	"SCRAM-SHA-256": scram.Auth{User: User, Pass: Password}.AsSha256Mechanism(),
	"SCRAM-SHA-512": scram.Auth{User: User, Pass: Password}.AsSha512Mechanism(),
}

var codecs = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
	"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}

type franz struct{}

func main() { Main(franz{}) }

func connect(options ...kgo.Opt) *kgo.Client {
	options = append(options, kgo.SeedBrokers(Brokers...))
	if Password != "" {
		options = append(options, kgo.SASL(mechanisms[Mechanism]))
	}
	return Must(kgo.NewClient(options...))
}

func (franz) Create(topic string) {
	Must(kadm.NewClient(connect()).CreateTopic(ctx, 3, -1, nil, topic))
}

// Produce is idempotent by default.
func (franz) Produce(topic, codec string, records []Record) {
	client := connect(kgo.ProducerBatchCompression(codecs[codec]), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	send(client, topic, records)
}

func send(client *kgo.Client, topic string, records []Record) {
	var batch []*kgo.Record
	for _, r := range records {
		record := &kgo.Record{
			Topic: topic, Partition: r.Partition, Key: Bytes(r.Key), Value: Bytes(r.Value),
			Timestamp: time.UnixMilli(r.Timestamp),
		}
		for _, header := range r.Headers {
			record.Headers = append(record.Headers, kgo.RecordHeader{Key: header[0], Value: []byte(header[1])})
		}
		batch = append(batch, record)
	}
	Check(client.ProduceSync(ctx, batch...).FirstErr())
}

func (franz) Consume(topic, group string, count int, protocol string) {
	options := []kgo.Opt{kgo.ConsumeTopics(topic), kgo.ConsumerGroup(group), kgo.DisableAutoCommit()}
	if protocol == "consumer" {
		options = append(options, kgo.ServerSideBalancer())
	} else if protocol == "read_committed" {
		options = append(options, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	client := connect(options...)
	defer client.Close()
	for count > 0 {
		fetches := client.PollRecords(ctx, count)
		Check(fetches.Err())
		for _, r := range fetches.Records() {
			headers := [][2]string{}
			for _, header := range r.Headers {
				headers = append(headers, [2]string{header.Key, string(header.Value)})
			}
			Print(Record{
				Partition: r.Partition, Offset: r.Offset, Key: Text(r.Key), Value: Text(r.Value),
				Headers: headers, Timestamp: r.Timestamp.UnixMilli(),
			})
			count--
		}
	}
	Check(client.CommitUncommittedOffsets(ctx))
	// The client would fall back to the classic protocol without reporting it.
	if protocol == "consumer" {
		described := Must(kadm.NewClient(client).DescribeConsumerGroups(ctx, group))[group]
		if len(described.Members) != 1 {
			log.Fatalf("expected one member that uses KIP-848, got %+v", described)
		}
	}
}

func (franz) Change(topic string) {
	admin := kadm.NewClient(connect())
	Check(Must(admin.UpdatePartitions(ctx, 5, topic)).Error())
	retention := kadm.AlterConfig{Name: "retention.ms", Value: kadm.StringPtr("86400000")}
	Check(Must(admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{retention}, topic))[0].Err)
	Check(Must(admin.DeleteRecords(ctx, kadm.Offsets{topic: {0: {Topic: topic, At: 150}}})).Error())
}

func (franz) Describe(topic, group string) map[string]any {
	admin := kadm.NewClient(connect())
	report := map[string]any{
		"partitions": len(Must(admin.ListTopics(ctx, topic))[topic].Partitions),
		"start":      Must(admin.ListStartOffsets(ctx, topic))[topic][0].Offset,
		"committed":  Must(admin.FetchOffsets(ctx, group))[topic][0].At,
		"state":      strings.ToLower(Must(admin.DescribeGroups(ctx, group))[group].State),
	}
	for _, config := range Must(admin.DescribeTopicConfigs(ctx, topic))[0].Configs {
		if config.Key == "retention.ms" {
			report["retention"] = config.Value
		}
	}
	return report
}

func (franz) List() (topics, groups []string) {
	admin := kadm.NewClient(connect())
	return Must(admin.ListTopics(ctx)).Names(), Must(admin.ListGroups(ctx)).Groups()
}

func (franz) Delete(topic, group string) {
	admin := kadm.NewClient(connect())
	Must(admin.DeleteGroup(ctx, group))
	Must(admin.DeleteTopic(ctx, topic))
}

func (franz) Transaction(topic string, commit bool, records []Record) {
	client := connect(kgo.TransactionalID(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	Check(client.BeginTransaction())
	send(client, topic, records)
	Check(client.EndTransaction(ctx, kgo.TransactionEndTry(commit)))
}

func (franz) Share(topic, group string, holds bool) {
	report := func(event string, r *kgo.Record) {
		fmt.Println(event, time.Now().UnixMicro(), r.Partition, r.Offset, string(r.Value))
	}
	// The client reports the outcome for each partition, and may need several requests for one poll.
	var succeeded, failed sync.Map
	client := connect(kgo.ConsumeTopics(topic), kgo.ShareGroup(group),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			for _, result := range results {
				if result.Err == nil {
					succeeded.Store(result.Partition, true)
				} else {
					log.Print(result.Err)
					failed.Store(result.Partition, true)
				}
			}
		}))
	for {
		fetches := client.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
		records := fetches.Records()
		for _, r := range records {
			report("received", r)
		}
		if holds && len(records) > 0 {
			select {}
		}
		succeeded.Clear()
		failed.Clear()
		client.MarkAcks(kgo.AckAccept, records...)
		Check(client.FlushAcks(ctx))
		for _, r := range records {
			_, hasSucceeded := succeeded.Load(r.Partition)
			if _, hasFailed := failed.Load(r.Partition); hasSucceeded && !hasFailed {
				report("confirmed", r)
			}
		}
	}
}
