// The groups that tests/end_to_end/switch/groups.py describes, with franz-go.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var bootstrap, sessionMs, groups = os.Args[2], os.Args[3], os.Args[4:]
var ctx = context.Background()

type member struct {
	group, protocol, commits, load string
	number                         int
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func (m member) say(event string, details ...any) {
	fmt.Println(append([]any{time.Now().UnixMilli(), event, m.group, m.number}, details...)...)
}

func (m member) commit(client *kgo.Client) {
	if err := client.CommitUncommittedOffsets(ctx); err != nil {
		m.say("threw", err)
	}
}

// By default, franz-go's automatic commit leaves out the last poll, which every rebalance then repeats.
func (m member) onRevoked(_ context.Context, client *kgo.Client, partitions map[string][]int32) {
	if m.commits == "auto" {
		m.commit(client)
	}
	if len(partitions[m.load]) > 0 {
		m.say("revoked", partitions)
	}
}

func (m member) onLost(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
	if len(partitions[m.load]) > 0 {
		m.say("lost", partitions)
	}
}

func (m member) options() []kgo.Opt {
	name := fmt.Sprintf("%s-member-%d", m.group, m.number)
	session, err := time.ParseDuration(sessionMs + "ms")
	check(err)
	byProtocol := map[string][]kgo.Opt{
		"eager":    {kgo.Balancers(kgo.RangeBalancer())},
		"static":   {kgo.Balancers(kgo.RangeBalancer()), kgo.InstanceID(name)},
		"consumer": {kgo.ServerSideBalancer()},
	}
	options := append(byProtocol[m.protocol], kgo.SeedBrokers(bootstrap), kgo.ClientID(name), kgo.AlwaysRetryEOF(),
		kgo.ConsumerGroup(m.group), kgo.ConsumeTopics(m.load), kgo.SessionTimeout(session), kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsRevoked(m.onRevoked), kgo.OnPartitionsLost(m.onLost))
	if m.commits == "manual" {
		options = append(options, kgo.DisableAutoCommit())
	}
	return options
}

func (m member) process(client *kgo.Client, records []*kgo.Record) {
	var positions []any
	for _, one := range records {
		positions = append(positions, fmt.Sprintf("%d:%d", one.Partition, one.Offset))
	}
	m.say("read", positions...)
	if m.load == "lagging" {
		time.Sleep(300 * time.Millisecond)
	}
	if m.commits == "manual" {
		m.commit(client)
	}
}

func (m member) consume() {
	client, err := kgo.NewClient(m.options()...)
	check(err)
	for {
		fetches := client.PollRecords(ctx, 10)
		for _, failure := range fetches.Errors() {
			m.say("threw", failure.Err)
		}
		if records := fetches.Records(); len(records) > 0 {
			m.process(client, records)
		}
		client.AllowRebalance()
	}
}

func main() {
	for _, group := range groups {
		words := strings.Split(group, "-")
		for number := range 2 {
			go member{group, words[1], words[2], words[3], number}.consume()
		}
	}
	select {}
}
