"""The driver for aiokafka. driver_checks.py describes its commands."""

import asyncio
import contextlib
import json
import logging
import os
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition
from aiokafka.admin import AIOKafkaAdminClient, NewPartitions, NewTopic, RecordsToDelete
from aiokafka.admin.config_resource import ConfigResource, ConfigResourceType

CONFIG = {"bootstrap_servers": os.environ["BOOTSTRAP"].split(",")}
if os.environ["SASL_PASSWORD"]:
    CONFIG |= {"security_protocol": "SASL_PLAINTEXT", "sasl_mechanism": os.environ["SASL_MECHANISM"],
               "sasl_plain_username": os.environ["SASL_USER"], "sasl_plain_password": os.environ["SASL_PASSWORD"]}


def binary(string):
    return None if string is None else string.encode()


def text(data):
    return None if data is None else data.decode()


@contextlib.asynccontextmanager
async def admin_client():
    admin = AIOKafkaAdminClient(**CONFIG)
    try:
        await admin.start()
        yield admin
    finally:
        await admin.close()


async def create(topic):
    async with admin_client() as admin:
        brokers = (await admin.describe_cluster())["brokers"]
        await admin.create_topics([NewTopic(topic, 3, min(3, len(brokers)))])


async def produce(topic, codec):
    async with AIOKafkaProducer(**CONFIG, enable_idempotence=True, compression_type=None if codec == "none" else codec,
                                linger_ms=200, max_batch_size=200_000) as producer:
        await send(producer, topic)


async def send(producer, topic):
    await asyncio.gather(*[
        await producer.send(topic, binary(record["value"]), binary(record["key"]), record["partition"],
                            record["timestamp"], [(name, binary(value)) for name, value in record["headers"]])
        for record in map(json.loads, sys.stdin)])


async def consume(topic, group, count, protocol):
    isolation = protocol if protocol == "read_committed" else "read_uncommitted"
    async with AIOKafkaConsumer(topic, **CONFIG, group_id=group, auto_offset_reset="earliest",
                                enable_auto_commit=False, isolation_level=isolation) as consumer:
        for _ in range(int(count)):
            record = await consumer.getone()
            print(json.dumps({"partition": record.partition, "offset": record.offset, "key": text(record.key),
                              "value": text(record.value), "timestamp": record.timestamp,
                              "headers": [[name, text(value)] for name, value in record.headers]}))
        await consumer.commit()


async def change(topic):
    async with admin_client() as admin:
        await admin.create_partitions({topic: NewPartitions(5)})
        await admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, {"retention.ms": "86400000"})])
        await admin.delete_records({TopicPartition(topic, 0): RecordsToDelete(150)})


async def describe(topic, group):
    first = TopicPartition(topic, 0)
    async with admin_client() as admin, AIOKafkaConsumer(**CONFIG) as consumer:
        retention = ConfigResource(ConfigResourceType.TOPIC, topic, {"retention.ms": None})
        [configs] = await admin.describe_configs([retention])
        [groups] = await admin.describe_consumer_groups([group])
        print(json.dumps({
            "partitions": len((await admin.describe_topics([topic]))[0]["partitions"]),
            "retention": configs.to_object()["resources"][0]["config_entries"][0]["config_value"],
            "start": (await consumer.beginning_offsets([first]))[first],
            "committed": (await admin.list_consumer_group_offsets(group))[first].offset,
            "state": groups.to_object()["groups"][0]["state"].lower(),
        }))


async def list_names():
    async with admin_client() as admin:
        print(json.dumps({"topics": await admin.list_topics(),
                          "groups": [group[0] for group in await admin.list_consumer_groups()]}))


async def delete(topic, _group):
    async with admin_client() as admin:
        await admin.delete_topics([topic])


async def transaction(topic, end):
    async with AIOKafkaProducer(**CONFIG, transactional_id=topic) as producer:
        await producer.begin_transaction()
        await send(producer, topic)
        await {"commit": producer.commit_transaction, "abort": producer.abort_transaction}[end]()


logging.basicConfig(level=logging.WARNING)
COMMANDS = {"create": create, "produce": produce, "consume": consume, "change": change, "describe": describe,
            "list": list_names, "delete": delete, "transaction": transaction}
asyncio.run(COMMANDS[sys.argv[1]](*sys.argv[2:]))
