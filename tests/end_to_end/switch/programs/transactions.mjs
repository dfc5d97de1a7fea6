// Writes one number in each transaction, and repeats a transaction that throws. Arguments: DIRECTORY BOOTSTRAP TOPIC
import {existsSync} from 'node:fs';
import {setTimeout} from 'node:timers/promises';
import {Kafka, logLevel} from 'kafkajs';

const [directory, bootstrap, topic] = process.argv.slice(2);
const say = (event, detail = '') => console.log(`${Date.now()} ${event} ${detail}`);
const kafka = new Kafka({clientId: topic, brokers: [bootstrap], logLevel: logLevel.NOTHING});

async function connect() {
  const producer = kafka.producer({idempotent: true, maxInFlightRequests: 1, transactionalId: topic});
  await producer.connect();
  return producer;
}

let producer;
for (let number = 0; !existsSync(`${directory}/stop`); await setTimeout(100)) {
  try {
    producer ??= await connect();
    const transaction = await producer.transaction();
    await transaction.send({topic, acks: -1, messages: [{partition: 0, value: `${number}`}]});
    await transaction.commit();
    say('acknowledged', number++);
  } catch (error) {
    say('threw', `${number} ${error}`);
    await producer?.disconnect();
    producer = undefined;
  }
}
await producer?.disconnect();
say('stopped');
