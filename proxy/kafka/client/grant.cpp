#include "proxy/kafka/client/grant.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace proxy::kafka {
namespace {

struct IamAction {
  std::string_view resource, operation, name;
};

constexpr IamAction iam_actions[] = {
    {"topic", "Read", "ReadData"},
    {"topic", "Write", "WriteData"},
    {"topic", "Create", "CreateTopic"},
    {"topic", "Delete", "DeleteTopic"},
    {"topic", "Alter", "AlterTopic"},
    {"topic", "Describe", "DescribeTopic"},
    {"topic", "DescribeConfigs", "DescribeTopicDynamicConfiguration"},
    {"topic", "AlterConfigs", "AlterTopicDynamicConfiguration"},
    {"group", "Read", "AlterGroup"},
    {"group", "Describe", "DescribeGroup"},
    {"group", "Delete", "DeleteGroup"},
    {"transactional-id", "Write", "AlterTransactionalId"},
    {"transactional-id", "Describe", "DescribeTransactionalId"},
    {"cluster", "Alter", "AlterCluster"},
    {"cluster", "Describe", "DescribeCluster"},
    {"cluster", "DescribeConfigs", "DescribeClusterDynamicConfiguration"},
    {"cluster", "AlterConfigs", "AlterClusterDynamicConfiguration"},
    {"cluster", "Write", "WriteDataIdempotently"},
};

}  // namespace

std::string iam_advice(const Grant& grant) {
  if (std::ranges::contains(grant.operations, "ClusterAction"))
    return "IAM has no such action. Upgrade the cluster to Kafka 3.8 or later, where kafka-cluster:AlterCluster "
           "suffices";
  std::vector<std::string> advice;
  for (const std::string_view resource : grant.resources) {
    const auto end = resource.find_first_of(" =");
    const auto type = resource.substr(2, end - 2);
    auto name = end == std::string_view::npos ? "" : resource.substr(end + 1);
    const bool is_prefix = name.contains(" --resource-pattern-type");
    name = name.substr(0, name.find(" --resource-pattern-type"));
    std::set<std::string> actions;
    for (const auto& action : iam_actions)
      for (const auto operation : grant.operations)
        // IAM does not let another action imply describing.
        if (action.resource == type && (action.operation == operation || action.operation == "Describe"))
          actions.insert(fmt::format("kafka-cluster:{}", action.name));
    advice.push_back(fmt::format("{} on the {}{}{}{}", fmt::join(actions, ", "), type, name.empty() ? "" : " ", name,
                                 is_prefix ? "*" : ""));
  }
  return fmt::format("allow in the IAM policy {}", fmt::join(advice, "; "));
}

}  // namespace proxy::kafka
