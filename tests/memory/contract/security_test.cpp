#include "tests/memory/contract/contract.hpp"

namespace contract {
namespace {

using Allowed = std::set<Permission>;

Acl prefixed(Acl acl) {
  acl.pattern = Acl::Pattern::prefixed;
  return acl;
}

Acl from(std::string host, Acl acl) {
  acl.host = std::move(host);
  return acl;
}

}  // namespace

TEST_CASE_METHOD(Contract, "DENY wins, only ALLOW implies Describe, and prefixes, wildcards and hosts match") {
  create("acl-a");
  const auto allowed = [&](const std::string& topic) { return await(alice.topic_permissions(topic)).allowed; };
  CHECK(await(alice.topic_permissions("acl-a")).is_hidden);
  CHECK(error_of(alice.topic("acl-a", Freshness::refreshed)) == Code::topic_authorization_failed);
  CHECK(error_of(alice.topic("acl-absent", Freshness::refreshed)) == Code::topic_authorization_failed);
  await(alice.refresh_metadata());
  CHECK(alice.metadata().topics.empty());

  add_acls({prefixed(allow("alice", Permission::read, Resource::topic, "acl-")),
            allow("*", Permission::alter_configs, Resource::topic, "acl-a"),
            from("127.0.0.1", allow("alice", Permission::create, Resource::topic, "*")),
            from("127.0.0.2", allow("alice", Permission::write, Resource::topic, "acl-a")),
            deny("alice", Permission::read, Resource::topic, "acl-b"),
            allow("alice", Permission::all, Resource::topic, "acl-c"),
            prefixed(deny("*", Permission::write, Resource::topic, "acl-c")),
            deny("alice", Permission::all, Resource::topic, "acl-d")});
  CHECK(allowed("acl-a") == Allowed{Permission::read, Permission::create, Permission::describe,
                                    Permission::describe_configs, Permission::alter_configs});
  CHECK(allowed("acl-b") == Allowed{Permission::create, Permission::describe});
  CHECK(allowed("acl-c") == Allowed{Permission::read, Permission::create, Permission::remove, Permission::alter,
                                    Permission::describe, Permission::describe_configs, Permission::alter_configs});
  CHECK(await(alice.topic_permissions("acl-d")).is_hidden);
  CHECK(await(alice.topic_permissions("acl-a")).exists);
  CHECK_FALSE(await(alice.topic_permissions("acl-b")).exists);
  await(alice.refresh_metadata());
  CHECK(alice.metadata().topics.size() == 1);
}

TEST_CASE_METHOD(Contract, "each request about a topic needs its own operation") {
  const auto partition = create("needs");
  const auto at = leader(partition);
  const auto bytes = batch(1);
  const auto needs = [&](Permission operation, const std::vector<std::function<Code()>>& calls) {
    CAPTURE(operation);
    for (const auto& call : calls) CHECK(call() == Code::topic_authorization_failed);
    add_acls({allow("alice", operation, Resource::topic, "needs")});
    for (const auto& call : calls) CHECK(call() == Code::none);
  };
  const auto creation = [&] { return alice.create_topic("needs", {1}, {}, AdminMode::validate_only); };
  needs(Permission::describe, {[&] { return error_of(alice.list_offset(partition, at, OffsetSpec::log_end)); },
                               [&] { return error_of(alice.epoch_end(partition, at, 0)); }});
  needs(Permission::write, {[&] { return error_of(alice.produce(partition, at, bytes, nullptr)); }});
  needs(Permission::read, {[&] { return error_of(alice.fetch(partition, at, {0})); },
                           [&] { return error_of(alice.describe_producers(partition, at)); }});
  needs(Permission::describe_configs, {[&] { return error_of(alice.describe_config_at(1, "needs")); }});
  needs(Permission::alter_configs,
        {[&] { return error_of(alice.alter_config("needs", {{{"segment.ms", "5"}}}, AdminMode::validate_only)); }});
  needs(Permission::alter, {[&] { return error_of(alice.create_partitions("needs", 2, nullptr)); }});
  needs(Permission::create, {[&] { return error_of(creation()); }});
  needs(Permission::remove, {[&] { return error_of(alice.delete_records(partition, at, 1, nullptr)); },
                             [&] { return error_of(alice.delete_topic("needs", at.topic_id, nullptr)); }});
}

TEST_CASE_METHOD(Contract, "each request about the cluster needs its own operation") {
  const auto partition = create("cluster-needs");
  const auto at = leader(partition);
  const auto needs = [&](Permission operation, const std::vector<std::function<Code()>>& calls) {
    CAPTURE(operation);
    for (const auto& call : calls) CHECK(call() == Code::cluster_authorization_failed);
    add_acls({allow("bob", operation, Resource::cluster)});
    for (const auto& call : calls) CHECK(call() == Code::none);
  };
  const std::vector acls{allow("carol", Permission::read, Resource::topic, "cluster-needs")};
  const kafka::QuotaChanges removal{{{{{"user", "carol"}}, "consumer_byte_rate"}, std::nullopt}};
  CHECK(await(bob.cluster_permissions()).is_hidden);
  CHECK(await(bob.may_allow_everyone()));
  needs(Permission::describe,
        {[&] { return error_of(bob.describe_acls()); }, [&] { return error_of(bob.describe_scram_users()); },
         [&] { return error_of(bob.log_size(partition, at.node)); }});
  needs(Permission::describe_configs,
        {[&] { return error_of(bob.describe_broker_config(1)); }, [&] { return error_of(bob.describe_quotas()); }});
  needs(Permission::alter_configs, {[&] { return error_of(bob.alter_quotas(removal, nullptr)); }});
  needs(Permission::alter, {[&] { return error_of(bob.create_acls(acls, nullptr)); },
                            [&] { return error_of(bob.delete_acls(acls, nullptr)); },
                            [&] { return error_of(bob.write_markers(partition, at, {7, 0, 0, 1, 1}, nullptr)); }});
  CHECK_FALSE(await(bob.may_allow_everyone()));
  CHECK(await(bob.cluster_permissions()).allowed ==
        Allowed{Permission::alter, Permission::describe, Permission::describe_configs, Permission::alter_configs});

  // Create on the cluster covers every topic, but does not reveal its replication factor.
  add_acls({allow("bob", Permission::create, Resource::cluster)});
  CHECK(await(bob.create_topic("cluster-created", {1}, {}, AdminMode::validate_only)) == -1);
}

TEST_CASE_METHOD(Contract, "CreateAcls refuses single ACLs and creates the others") {
  const auto valid = allow("carol", Permission::read, Resource::topic, "partly");
  auto nameless = valid, typeless = valid;
  nameless.name = "";
  typeless.principal = "carol";
  const auto misnamed = allow("carol", Permission::alter, Resource::cluster, "other");
  const auto refused = await(admin.create_acls({nameless, valid, typeless, misnamed}, nullptr));
  CHECK(refused.size() == 3);
  CHECK(eventually([&] { return await(admin.describe_acls()).value().contains(valid); }));
  add_acls({valid});  // a second time
}

TEST_CASE("features() tells whether a cluster takes ACLs with TwoPhaseCommit") {
  Contract test(GENERATE(from_range(releases())));
  const auto features = test.await(test.admin.features());
  CHECK(features.followers_ignore_size_limit);
  CHECK(features.has_two_phase_commit_acls == (test.release == Release::kafka_4_4));
  const std::vector acls{allow("carol", Permission::write, Resource::transactional_id, "two-phase"),
                         allow("carol", Permission::two_phase_commit, Resource::transactional_id, "two-phase")};
  if (features.has_two_phase_commit_acls) {
    test.add_acls(acls);
    return;
  }
  // Both requests still apply to the valid ACL.
  const auto has_valid = [&] { return test.await(test.admin.describe_acls()).value().contains(acls.front()); };
  const auto refused = test.await(test.admin.create_acls(acls, nullptr));
  CHECK((refused.size() == 1 && refused.contains(acls.back())));
  CHECK(test.eventually(has_valid));
  CHECK(test.error_of(test.admin.delete_acls(acls, nullptr)) == Code::invalid_request);
  CHECK(test.eventually([&] { return !has_valid(); }));
}

TEST_CASE("features() tells whether the host of an ACL can be a range") {
  Contract test(GENERATE(from_range(releases())));
  const bool matches = test.await(test.admin.probe_broker(1)).matches_host_ranges;
  CHECK(matches == (test.release == Release::kafka_4_4));
  test.add_acls({allow("alice", Permission::all, Resource::topic, "ranged"),
                 from("127.0.0.0/8", deny("alice", Permission::read, Resource::topic, "ranged")),
                 from("127.1.0.0/16", deny("alice", Permission::write, Resource::topic, "ranged"))});
  const auto permissions = test.await(test.alice.topic_permissions("ranged"));
  CHECK(permissions.lacks(Permission::read) == matches);
  CHECK_FALSE(permissions.lacks(Permission::write));
  const std::vector invalid{from("127.0.0.0/33", allow("carol", Permission::read, Resource::topic, "ranged"))};
  CHECK(test.await(test.admin.create_acls(invalid, nullptr)).size() == (matches ? 1U : 0U));
}

TEST_CASE_METHOD(Contract, "client quotas are set and removed, and SCRAM users are listed") {
  const kafka::QuotaKey key{{{"user", "carol"}, {"client-id", ""}}, "producer_byte_rate"};
  await(admin.alter_quotas({{key, 4096}}, nullptr));
  CHECK(eventually([&] { return await(admin.describe_quotas()) == kafka::Quotas{{key, 4096}}; }));
  await(admin.alter_quotas({{key, std::nullopt}}, nullptr));
  CHECK(eventually([&] { return await(admin.describe_quotas()).empty(); }));
  CHECK(await(admin.describe_scram_users()) == kafka::ScramUsers{{"carol", "SCRAM-SHA-512"}});
}

}  // namespace contract
