// The driver for kafkajs. driver_checks.py describes its commands.
const { readFileSync } = require('node:fs');
const { CompressionTypes, ConfigResourceTypes, Kafka, logLevel } = require('kafkajs');

const { BOOTSTRAP, SASL_MECHANISM, SASL_USER, SASL_PASSWORD } = process.env;
const kafka = new Kafka({
  brokers: BOOTSTRAP.split(','),
  sasl: SASL_PASSWORD ? { mechanism: SASL_MECHANISM, username: SASL_USER, password: SASL_PASSWORD } : undefined,
  logLevel: logLevel.ERROR,
  logCreator: () => ({ log }) => console.error(JSON.stringify(log)),
});
const print = (value) => console.log(JSON.stringify(value));
const text = (data) => data && data.toString();

async function using(client, action) {
  await client.connect();
  await action(client);
  await client.disconnect();
}

const withAdmin = (action) => using(kafka.admin(), action);

function toMessage(line) {
  const record = JSON.parse(line);
  const headers = {};
  record.headers.forEach(([name, value]) => (headers[name] ??= []).push(value));
  return { ...record, headers };
}

const readMessages = () => readFileSync(0, 'utf8').trim().split('\n').map(toMessage);

const commands = {
  create: (topic) => withAdmin((admin) => admin.createTopics({ topics: [{ topic, numPartitions: 3 }] })),

  produce: (topic, codec) => using(kafka.producer({ idempotent: true }), (producer) => producer.send({
    topic,
    compression: { none: CompressionTypes.None, gzip: CompressionTypes.GZIP }[codec],
    messages: readMessages(),
  })),

  // The consumer commits after each batch. Disconnecting waits for the fetch that is in flight.
  consume: (topic, groupId, count) => using(kafka.consumer({ groupId, maxWaitTimeInMs: 500 }), async (consumer) => {
    await consumer.subscribe({ topic, fromBeginning: true });
    let remaining = Number(count);
    await new Promise((resolve, reject) => consumer.run({
      eachMessage: async ({ partition, message }) => {
        const headers = Object.entries(message.headers)
          .flatMap(([name, values]) => [values].flat().map((value) => [name, text(value)]));
        print({ partition, offset: Number(message.offset), key: text(message.key), value: text(message.value),
          timestamp: Number(message.timestamp), headers });
        if (--remaining === 0) resolve();
      },
    }).catch(reject));
  }),

  change: (topic) => withAdmin(async (admin) => {
    await admin.createPartitions({ topicPartitions: [{ topic, count: 5 }] });
    await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '150' }] });
    const configEntries = [{ name: 'retention.ms', value: '86400000' }];
    await admin.alterConfigs({ resources: [{ type: ConfigResourceTypes.TOPIC, name: topic, configEntries }] });
  }),

  describe: (topic, groupId) => withAdmin(async (admin) => {
    const first = (partitions) => partitions.find(({ partition }) => partition === 0);
    const configs = await admin.describeConfigs({
      resources: [{ type: ConfigResourceTypes.TOPIC, name: topic, configNames: ['retention.ms'] }],
    });
    print({
      partitions: (await admin.fetchTopicMetadata({ topics: [topic] })).topics[0].partitions.length,
      retention: configs.resources[0].configEntries[0].configValue,
      start: Number(first(await admin.fetchTopicOffsets(topic)).low),
      committed: Number(first((await admin.fetchOffsets({ groupId, topics: [topic] }))[0].partitions).offset),
      state: (await admin.describeGroups([groupId])).groups[0].state.toLowerCase(),
    });
  }),

  list: () => withAdmin(async (admin) => print({
    topics: await admin.listTopics(),
    groups: (await admin.listGroups()).groups.map(({ groupId }) => groupId),
  })),

  delete: (topic, groupId) => withAdmin(async (admin) => {
    await admin.deleteGroups([groupId]);
    await admin.deleteTopics({ topics: [topic] });
  }),

  transaction: (topic, end) => using(kafka.producer({ transactionalId: topic, idempotent: true }), async (producer) => {
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: readMessages() });
    await transaction[end]();
  }),
};

const [command, ...args] = process.argv.slice(2);
commands[command](...args).catch((error) => {
  console.error(`${error.name}: ${error.message}`);
  process.exit(1);
});
