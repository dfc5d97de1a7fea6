// The consumer that ../test_switch_gaps.py describes. kafkajs has no manual assignment.
import {Kafka} from 'kafkajs';

const [, bootstrap, topic, groupId] = process.argv.slice(2);
const consumer = new Kafka({brokers: [bootstrap]}).consumer({groupId});
await consumer.subscribe({topic});
await consumer.run({
  eachMessage: async ({message}) => {
    const value = message.value.toString();
    if (value.startsWith('!')) console.log(`${Date.now()} read ${value}`);
  },
});
