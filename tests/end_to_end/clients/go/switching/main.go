// The roles that tests/end_to_end/switch/applications.py describes, with franz-go. Arguments: DIRECTORY NAME ROLE...
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

var directory, prefix = os.Args[1], os.Args[2]
var input = prefix + "-in"
var ctx = context.Background()

func say(event, name string, details ...any) {
	fmt.Println(append([]any{time.Now().UnixMilli(), event, name}, details...)...)
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func keepsRunning(kind string) bool {
	_, err := os.Stat(filepath.Join(directory, "stop-"+kind))
	return err != nil
}

func read(path string) []byte {
	content, err := os.ReadFile(path)
	check(err)
	return content
}

// The TLS and SCRAM settings that the test gives to librdkafka.
func security() []kgo.Opt {
	var settings map[string]any
	check(json.Unmarshal(read(filepath.Join(directory, "librdkafka.json")), &settings))
	text := func(key string) string { value, _ := settings[key].(string); return value }
	if text("ssl.ca.location") == "" {
		return nil
	}
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(read(text("ssl.ca.location")))
	if text("ssl.key.location") != "" {
		certificate, err := tls.LoadX509KeyPair(text("ssl.certificate.location"), text("ssl.key.location"))
		check(err)
		config.Certificates = []tls.Certificate{certificate}
	}
	if text("sasl.username") == "" {
		return []kgo.Opt{kgo.DialTLSConfig(config)}
	}
	login := scram.Auth{User: text("sasl.username"), Pass: text("sasl.password")}
	return []kgo.Opt{kgo.DialTLSConfig(config), kgo.SASL(login.AsSha512Mechanism())}
}

// By default, franz-go takes a new connection that a restarting instance closes for a wrong security setting.
func options(name string, more ...kgo.Opt) []kgo.Opt {
	bootstrap, err := os.ReadFile(filepath.Join(directory, "bootstrap"))
	check(err)
	return append(append(more, security()...), kgo.ProducerBatchCompression(kgo.GzipCompression()), kgo.SeedBrokers(string(bootstrap)), kgo.ClientID(name), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.AlwaysRetryEOF())
}

func withoutMember(name string) string {
	return strings.Split(name, ".")[0]
}

func milliseconds(file string) time.Duration {
	text, err := os.ReadFile(filepath.Join(directory, file))
	check(err)
	duration, err := time.ParseDuration(string(text) + "ms")
	check(err)
	return duration
}

// By default, franz-go retries a JoinGroup only for a session's time after it first sent it. The tests' sessions are
// shorter than a switch may hold that request.
func groupOptions(name string) []kgo.Opt {
	reportLoss := func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
		if len(partitions[input]) > 0 {
			say("lost", name, partitions)
		}
	}
	return options(name, kgo.ConsumerGroup(withoutMember(name)), kgo.ConsumeTopics(input), kgo.DisableAutoCommit(),
		kgo.SessionTimeout(milliseconds("session-ms")), kgo.HeartbeatInterval(milliseconds("heartbeat-ms")), kgo.OnPartitionsLost(reportLoss),
		kgo.RetryTimeout(2*time.Minute))
}

func connect(settings []kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(settings...)
	check(err)
	return client
}

func record(name string, number int) *kgo.Record {
	return &kgo.Record{Topic: input, Partition: int32(number % 2), Key: []byte(name), Value: fmt.Appendf(nil, "%s:%d", name, number)}
}

func produce(name string) {
	client := connect(options(name))
	defer client.Close()
	for number := 0; keepsRunning("producers"); number++ {
		client.Produce(ctx, record(name, number), func(_ *kgo.Record, err error) {
			if err != nil {
				say("error", name, err)
			} else {
				say("acknowledged", name, number)
			}
		})
		time.Sleep(milliseconds("pause-ms"))
	}
	check(client.Flush(ctx))
}

func transact(name string) {
	client := connect(options(name, kgo.TransactionalID(name)))
	defer client.Close()
	for round := 0; keepsRunning("producers"); round++ {
		check(client.BeginTransaction())
		check(client.ProduceSync(ctx, record(name, 2*round), record(name, 2*round+1)).FirstErr())
		commits := round%3 != 1
		check(client.EndTransaction(ctx, kgo.TransactionEndTry(commits)))
		if commits {
			say("acknowledged", name, 2*round)
			say("acknowledged", name, 2*round+1)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// franz-go reports the end of a group session as an error, and rejoins by itself.
func poll(name string, fetch func(context.Context) kgo.Fetches) []*kgo.Record {
	limited, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	fetches := fetch(limited)
	for _, failure := range fetches.Errors() {
		var session *kgo.ErrGroupSession
		if errors.As(failure.Err, &session) {
			say("rebalanced", name, failure.Err)
		} else if !errors.Is(failure.Err, context.DeadlineExceeded) {
			panic(failure.Err)
		}
	}
	return fetches.Records()
}

func transform(name string) {
	session, err := kgo.NewGroupTransactSession(append(groupOptions(name), kgo.TransactionalID(name))...)
	check(err)
	defer session.Close()
	for keepsRunning("consumers") {
		records := poll(name, session.PollFetches)
		if len(records) == 0 {
			continue
		}
		check(session.Begin())
		copies := make([]*kgo.Record, len(records))
		for i, one := range records {
			copies[i] = &kgo.Record{Topic: withoutMember(name), Partition: one.Partition, Value: one.Value}
		}
		check(session.ProduceSync(ctx, copies...).FirstErr())
		isCommitted, err := session.End(ctx, kgo.TryCommit)
		check(err)
		if isCommitted {
			say("transformed", name, len(records))
		}
	}
}

func consume(role, name string) {
	settings := groupOptions(name)
	switch role {
	case "static":
		settings = append(settings, kgo.InstanceID(name))
	case "consumer":
		settings = append(settings, kgo.WithContext(context.WithValue(ctx, "opt_in_kafka_next_gen_balancer_beta", true)))
	case "assign":
		start := kgo.NewOffset().AtStart()
		settings = options(name, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{input: {0: start, 1: start}}))
	}
	client := connect(settings)
	defer client.Close()
	for keepsRunning("consumers") {
		records := poll(name, client.PollFetches)
		next := map[int32]int64{}
		for _, one := range records {
			say("read", name, one.Partition, one.Offset)
			next[one.Partition] = one.Offset + 1
		}
		if role != "assign" && len(records) > 0 {
			err := client.CommitRecords(ctx, records...)
			if errors.Is(err, kerr.UnknownMemberID) || errors.Is(err, kerr.IllegalGeneration) || errors.Is(err, kerr.RebalanceInProgress) {
				say("rebalanced", name, err)
				continue
			}
			check(err)
		}
		for partition, offset := range next {
			say("committed", name, partition, offset)
		}
	}
}

func run(role string) {
	name := prefix + "-" + role
	defer func() {
		if failure := recover(); failure != nil {
			say("error", name, failure)
		}
	}()
	role = withoutMember(role)
	switch role {
	case "idempotent":
		produce(name)
	case "transactional":
		transact(name)
	case "transform":
		transform(name)
	default:
		consume(role, name)
	}
	say("stopped", name)
}

func main() {
	var running sync.WaitGroup
	for _, role := range os.Args[3:] {
		running.Go(func() { run(role) })
	}
	running.Wait()
}
