// The Go fleets that tests/end_to_end/switch/fleets.py describes. The kinds `writer` and `idempotent` are one Sarama
// producer each, with its three retries, which writes numbers to the topic of that name.
package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"
)

const topic = "numbers"

var directory, bootstrap, kind = os.Args[1], []string{os.Args[2]}, os.Args[3]

func say(event string, details ...any) {
	fmt.Println(append([]any{time.Now().UnixMilli(), event}, details...)...)
}

func check(err error) {
	if err != nil {
		say("error", err)
		select {}
	}
}

func isTold(instruction string) bool {
	_, err := os.Stat(filepath.Join(directory, instruction))
	return err == nil
}

type member int

func (member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (m member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for {
		select {
		case message, isOpen := <-claim.Messages():
			if !isOpen {
				return nil
			}
			say("read", m, message.Partition, message.Offset)
			session.MarkMessage(message, "")
		case <-session.Context().Done():
			return nil
		}
	}
}

func (m member) runSarama(ctx context.Context) {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	group, err := sarama.NewConsumerGroup(bootstrap, kind, config)
	check(err)
	for ctx.Err() == nil {
		if err := group.Consume(ctx, []string{topic}, m); ctx.Err() == nil {
			check(err)
		}
	}
	group.Close()
}

// By default, franz-go's automatic commit leaves out the last poll, which every rebalance then repeats.
func (m member) runFranz(ctx context.Context) {
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap...), kgo.ConsumerGroup(kind), kgo.ConsumeTopics(topic),
		kgo.GreedyAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsLost(func(_ context.Context, _ *kgo.Client, lost map[string][]int32) {
			if len(lost[topic]) > 0 {
				say("lost", m, lost)
			}
		}))
	check(err)
	for ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(one *kgo.Record) { say("read", m, one.Partition, one.Offset) })
		client.AllowRebalance()
	}
	client.Close()
}

func write() {
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	if kind == "idempotent" {
		config.Producer.Idempotent = true
		config.Producer.RequiredAcks = sarama.WaitForAll
		config.Net.MaxOpenRequests = 1
	}
	producer, err := sarama.NewSyncProducer(bootstrap, config)
	check(err)
	for number := 0; !isTold("stop"); number++ {
		value := sarama.StringEncoder(strconv.Itoa(number))
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: kind, Value: value})
		check(err)
		say("acknowledged", number)
		for time.Sleep(20 * time.Millisecond); isTold("pause") && !isTold("resume"); {
			time.Sleep(100 * time.Millisecond)
		}
	}
	say("stopped")
}

// 1,000 records a second through the asynchronous producer, with its defaults.
func writeAsync() {
	producer, err := sarama.NewAsyncProducer(bootstrap, sarama.NewConfig())
	check(err)
	go func() {
		for number := 0; !isTold("stop"); time.Sleep(10 * time.Millisecond) {
			for end := number + 10; number < end; number++ {
				producer.Input() <- &sarama.ProducerMessage{Topic: kind, Value: sarama.StringEncoder(strconv.Itoa(number))}
			}
			say("sent", number)
		}
		producer.AsyncClose()
	}()
	for failure := range producer.Errors() {
		say("failed", failure.Err)
	}
	say("stopped")
}

func main() {
	if kind == "async" {
		writeAsync()
		return
	}
	if kind == "writer" || kind == "idempotent" {
		write()
		return
	}
	size, err := strconv.Atoi(os.Args[4])
	check(err)
	var stops []context.CancelFunc
	var next member
	add := func() {
		ctx, stop := context.WithCancel(context.Background())
		stops = append(stops, stop)
		if kind == "sarama" {
			go next.runSarama(ctx)
		} else {
			go next.runFranz(ctx)
		}
		next++
	}
	for ; ; time.Sleep(20 * time.Millisecond) {
		for len(stops) < size || (isTold("grow") && len(stops) < size+3) {
			add()
		}
		if isTold("churn") && !isTold("rest") {
			add()
			time.Sleep(2 * time.Second)
			stops[0]()
			stops = stops[1:]
			time.Sleep(2 * time.Second)
		}
	}
}
