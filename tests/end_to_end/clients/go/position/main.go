// The consumers that tests/end_to_end/switch/test_switch_gaps.py describes, and kafka-go's default Writer.
//
// Arguments: DIRECTORY BOOTSTRAP TOPIC NAME (group | assign | write), where NAME begins with the library.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

var bootstrap, topic, name, mode = os.Args[2], os.Args[3], os.Args[4], os.Args[5]
var ctx = context.Background()

func say(event string, detail any) {
	fmt.Println(time.Now().UnixMilli(), event, detail)
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func report(value []byte) {
	if len(value) > 0 && value[0] == '!' {
		say("read", string(value))
	} else if len(value) == 6 {
		say("marker", "")
	}
}

func readWithFranz() {
	options := []kgo.Opt{kgo.SeedBrokers(bootstrap), kgo.ConsumeTopics(topic)}
	if mode == "group" {
		options = append(options, kgo.ConsumerGroup(name))
	}
	client, err := kgo.NewClient(options...)
	check(err)
	for {
		client.PollFetches(ctx).EachRecord(func(record *kgo.Record) { report(record.Value) })
	}
}

type handler struct{}

func (handler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (handler) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (handler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		report(message.Value)
		session.MarkMessage(message, "")
	}
	return nil
}

func readWithSarama() {
	if mode == "group" {
		group, err := sarama.NewConsumerGroup([]string{bootstrap}, name, nil)
		check(err)
		for ; ; time.Sleep(time.Second) {
			say("returned", group.Consume(ctx, []string{topic}, handler{}))
		}
	}
	consumer, err := sarama.NewConsumer([]string{bootstrap}, nil)
	check(err)
	partition, err := consumer.ConsumePartition(topic, 0, sarama.OffsetNewest)
	check(err)
	for message := range partition.Messages() {
		report(message.Value)
	}
	say("error", "the partition's consumer has shut down")
}

// ReadMessage would wait for a commit after each record.
func readWithKafkaGo() {
	config := kafka.ReaderConfig{Brokers: []string{bootstrap}, Topic: topic}
	if mode == "group" {
		config.GroupID = name
	}
	reader := kafka.NewReader(config)
	for {
		message, err := reader.FetchMessage(ctx)
		if err != nil {
			say("threw", err)
			continue
		}
		report(message.Value)
		if mode == "group" && len(message.Value) > 0 && message.Value[0] == '!' {
			say("committed", reader.CommitMessages(ctx, message))
		}
	}
}

func writeWithKafkaGo() {
	writer := kafka.Writer{Addr: kafka.TCP(bootstrap), Topic: topic}
	for {
		say("sent", writer.WriteMessages(ctx, kafka.Message{Value: []byte("value")}))
	}
}

func main() {
	switch {
	case mode == "write":
		writeWithKafkaGo()
	case strings.HasPrefix(name, "franz"):
		readWithFranz()
	case strings.HasPrefix(name, "sarama"):
		readWithSarama()
	default:
		readWithKafkaGo()
	}
}
