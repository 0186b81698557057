"""The driver for kafka-python. driver_checks.py describes its commands."""

import itertools
import json
import logging
import os
import sys

from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import ConfigResource, OffsetSpec

CONFIG = {"bootstrap_servers": os.environ["BOOTSTRAP"].split(",")}
if os.environ["SASL_PASSWORD"]:
    CONFIG |= {"security_protocol": "SASL_PLAINTEXT", "sasl_mechanism": os.environ["SASL_MECHANISM"],
               "sasl_plain_username": os.environ["SASL_USER"], "sasl_plain_password": os.environ["SASL_PASSWORD"]}


def binary(string):
    return None if string is None else string.encode()


def text(data):
    return None if data is None else data.decode()


def create(topic):
    KafkaAdminClient(**CONFIG).create_topics({topic: {"num_partitions": 3}}, wait_for_metadata=True)


def produce(topic, codec):
    producer = KafkaProducer(**CONFIG, enable_idempotence=True, compression_type=None if codec == "none" else codec,
                             linger_ms=200, batch_size=200_000)
    send(producer, topic)
    producer.close()


def send(producer, topic):
    futures = [producer.send(topic, binary(record["value"]), binary(record["key"]),
                             [(name, binary(value)) for name, value in record["headers"]],
                             record["partition"], record["timestamp"])
               for record in map(json.loads, sys.stdin)]
    for future in futures:
        future.get()


def consume(topic, group, count, protocol):
    consumer = KafkaConsumer(topic, **CONFIG, group_id=group, auto_offset_reset="earliest", enable_auto_commit=False,
                             isolation_level=protocol if protocol == "read_committed" else "read_uncommitted")
    for record in itertools.islice(consumer, int(count)):
        print(json.dumps({"partition": record.partition, "offset": record.offset, "key": text(record.key),
                          "value": text(record.value), "timestamp": record.timestamp,
                          "headers": [[name, text(value)] for name, value in record.headers]}))
    consumer.commit()
    consumer.close()


def change(topic):
    admin = KafkaAdminClient(**CONFIG)
    admin.create_partitions({topic: 5})
    admin.alter_configs([ConfigResource("TOPIC", topic, {"retention.ms": "86400000"})])
    admin.delete_records({TopicPartition(topic, 0): 150})


def describe(topic, group):
    admin = KafkaAdminClient(**CONFIG)
    first = TopicPartition(topic, 0)
    configs = admin.describe_configs([ConfigResource("TOPIC", topic)], config_filter="all")["topic"][topic]
    print(json.dumps({
        "partitions": len(admin.describe_topics([topic])[0]["partitions"]),
        "retention": configs["retention.ms"]["value"],
        "start": admin.list_partition_offsets({first: OffsetSpec.EARLIEST})[first].offset,
        "committed": admin.list_group_offsets(group)[group][first].offset,
        "state": admin.describe_groups([group])[group]["group_state"].lower(),
    }))


def list_names():
    # This client only logs a failed authentication, and retries it until the bootstrap times out.
    admin = KafkaAdminClient(**CONFIG, bootstrap_timeout_ms=10_000)
    print(json.dumps({"topics": admin.list_topics(), "groups": [group["group_id"] for group in admin.list_groups()]}))


def delete(topic, group):
    admin = KafkaAdminClient(**CONFIG)
    admin.delete_groups([group])
    admin.delete_topics([topic])


def transaction(topic, end):
    producer = KafkaProducer(**CONFIG, transactional_id=topic)
    producer.init_transactions()
    producer.begin_transaction()
    send(producer, topic)
    {"commit": producer.commit_transaction, "abort": producer.abort_transaction}[end]()
    producer.close()


logging.basicConfig(level=logging.WARNING)
COMMANDS = {"create": create, "produce": produce, "consume": consume, "change": change, "describe": describe,
            "list": list_names, "delete": delete, "transaction": transaction}
COMMANDS[sys.argv[1]](*sys.argv[2:])
