"""The driver for confluent-kafka. driver_checks.py describes its commands."""

import json
import os
import signal
import sys
import time

from confluent_kafka import (Consumer, ConsumerGroupTopicPartitions, KafkaError, KafkaException, Producer,
                             ShareConsumer, TopicPartition)
from confluent_kafka.admin import (AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewPartitions, NewTopic,
                                   OffsetSpec)

CONFIG = {"bootstrap.servers": os.environ["BOOTSTRAP"]}
if os.environ["SASL_PASSWORD"]:
    CONFIG |= {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": os.environ["SASL_MECHANISM"],
               "sasl.username": os.environ["SASL_USER"], "sasl.password": os.environ["SASL_PASSWORD"]}


def result(futures):
    (future,) = futures.values()
    return future.result()


def text(data):
    return None if data is None else data.decode()


def create(topic):
    admin = AdminClient(CONFIG)
    result(admin.create_topics([NewTopic(topic, 3)]))


def produce(topic, codec):
    send(Producer(CONFIG | {"enable.idempotence": True, "compression.type": codec, "linger.ms": 200}), topic)


def send(producer, topic):
    errors = []
    for record in map(json.loads, sys.stdin):
        producer.produce(topic, record["value"], record["key"], record["partition"], timestamp=record["timestamp"],
                         headers=[tuple(header) for header in record["headers"]],
                         on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    for error in filter(None, errors):
        raise KafkaException(error)


def consume(topic, group, count, protocol):
    # This client reads only committed records by default.
    protocol = "classic" if protocol == "read_committed" else protocol
    consumer = Consumer(CONFIG | {"group.id": group, "group.protocol": protocol, "auto.offset.reset": "earliest",
                                  "enable.auto.commit": False, "check.crcs": True})
    consumer.subscribe([topic])
    for _ in range(int(count)):
        message = consumer.poll()
        if message.error():
            raise KafkaException(message.error())
        print(json.dumps({"partition": message.partition(), "offset": message.offset(), "key": text(message.key()),
                          "value": text(message.value()), "timestamp": message.timestamp()[1],
                          "headers": [[name, text(value)] for name, value in message.headers() or []]}))
    consumer.commit(asynchronous=False)
    consumer.close()


def change(topic):
    admin = AdminClient(CONFIG)
    retention = ConfigEntry("retention.ms", "86400000", incremental_operation=AlterConfigOpType.SET)
    result(admin.create_partitions([NewPartitions(topic, 5)]))
    result(admin.incremental_alter_configs([ConfigResource("topic", topic, incremental_configs=[retention])]))
    result(admin.delete_records([TopicPartition(topic, 0, 150)]))


def describe(topic, group):
    admin = AdminClient(CONFIG)
    first = TopicPartition(topic, 0)
    committed = result(admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group, [first])]))
    print(json.dumps({
        "partitions": len(admin.list_topics(topic).topics[topic].partitions),
        "retention": result(admin.describe_configs([ConfigResource("topic", topic)]))["retention.ms"].value,
        "start": result(admin.list_offsets({first: OffsetSpec.earliest()})).offset,
        "committed": committed.topic_partitions[0].offset,
        "state": result(admin.describe_consumer_groups([group])).state.name.lower(),
    }))


def list_names():
    def on_error(error):
        if error.code() == KafkaError._AUTHENTICATION:
            print(error, file=sys.stderr, flush=True)
            # In an orderly exit, the client would wait for its unanswered request.
            os._exit(1)

    # librdkafka retries a failed authentication for ever, and reports it only to this callback.
    admin = AdminClient(CONFIG | {"error_cb": on_error})
    groups = admin.list_consumer_groups()
    while not groups.done():
        admin.poll(0.05)
    print(json.dumps({"topics": list(admin.list_topics().topics),
                      "groups": [group.group_id for group in groups.result().valid]}))


def delete(topic, group):
    admin = AdminClient(CONFIG)
    result(admin.delete_consumer_groups([group]))
    result(admin.delete_topics([topic]))


def transaction(topic, end):
    producer = Producer(CONFIG | {"transactional.id": topic})
    producer.init_transactions()
    producer.begin_transaction()
    send(producer, topic)
    {"commit": producer.commit_transaction, "abort": producer.abort_transaction}[end]()


def share(topic, group, action):
    def report(event, message):
        # librdkafka logs to the same file, and print() would let it split the line.
        line = f"{event} {time.time_ns() // 1000} {message.partition()} {message.offset()} {text(message.value())}\n"
        os.write(sys.stdout.fileno(), line.encode())

    consumer = ShareConsumer(CONFIG | {"group.id": group, "share.acknowledgement.mode": "explicit"})
    consumer.subscribe([topic])
    while True:
        messages = list(consumer.poll(1))
        for message in messages:
            if message.error():
                raise KafkaException(message.error())
            report("received", message)
        if messages and action == "hold":
            signal.pause()
        for message in messages:
            consumer.acknowledge(message)
        confirmed = {where.partition for where, error in consumer.commit_sync().items() if error is None}
        for message in messages:
            if message.partition() in confirmed:
                report("confirmed", message)


COMMANDS = {"create": create, "produce": produce, "consume": consume, "change": change, "describe": describe,
            "list": list_names, "delete": delete, "transaction": transaction, "share": share}
COMMANDS[sys.argv[1]](*sys.argv[2:])
