#include <fcntl.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>

#include "config/mirrors.hpp"
#include "config/parse.hpp"
#include "proxy/base/log.hpp"
#include "proxy/commands/commands.hpp"
#include "proxy/commands/configuration.hpp"
#include "proxy/commands/demo.hpp"
#include "proxy/commands/output.hpp"
#include "proxy/commands/state_list.hpp"
#include "proxy/mirror/membership.hpp"

// The command line, and nothing else: what a command does is in the file of its name.
int main(int argc, char** argv) {
  using namespace proxy;
  // A standard descriptor that was closed would become a socket's or a file's number, and log lines went there.
  for (int opened = 0; opened >= 0 && opened <= STDERR_FILENO;) {
    opened = open("/dev/null", O_RDWR);
    if (opened > STDERR_FILENO) close(opened);
  }
  CLI::App app{"A proxy for Apache Kafka's protocol that gives every mirrored producer an id of its own."};
  app.require_subcommand(1);
  app.set_version_flag("--version", "mirrorpid " MIRRORPID_VERSION);
  app.fallthrough(false);
  const std::map<std::string, Format> formats{{"text", Format::text}, {"json", Format::json}};
  Format format = Format::text;
  std::string config_path;
  int result = exit_done;
  const auto add_format = [&](CLI::App* command) {
    command->add_option("--format", format, "text for people, json for programs")
        ->transform(CLI::CheckedTransformer(formats, CLI::ignore_case))
        ->default_str("text");
  };
  const auto add_config = [&](CLI::App* command) {
    command->add_option("-c,--config", config_path, "the configuration, a YAML file")->required();
  };

  auto* serve_command = app.add_subcommand("serve", "run the proxy");
  add_config(serve_command);
  bool joins = false;
  serve_command->add_flag("--join", joins, "share the ports of a mirrorpid that runs already and serves the same");
  serve_command->callback([&] { result = serve(config_path, joins); });

  auto* check_command = app.add_subcommand("check", "everything that is wrong with a configuration");
  bool connect = false;
  add_config(check_command);
  add_format(check_command);
  check_command->add_flag("--connect", connect, "ask the destination for its nodes too");
  check_command->callback([&] { result = check(config_path, connect, format); });

  // Producer ids are mostly negative, which would be read as options: they are what is left over.
  MapOptions mapping;
  auto* map_command = app.add_subcommand("map", "what producer ids of a source become: map --cluster-id ID PID...");
  map_command->allow_extras();
  add_format(map_command);
  auto* cluster_id = map_command->add_option("--cluster-id", mapping.cluster_id, "the source cluster's id");
  const auto read_region = [&](const std::string& text) {
    const auto parsed = config::parse_region(text);
    if (!parsed.value) throw CLI::ValidationError("--region", text + " " + parsed.problem);
    mapping.region = *parsed.value;
  };
  auto* region = map_command->add_option_function<std::string>("--region", read_region,
                                                               "the source's region, 0 to 4294967295; wins");
  map_command->callback([&] {
    if (cluster_id->empty() && region->empty()) throw CLI::RequiredError("--cluster-id or --region");
    mapping.pids = map_command->remaining();
    mapping.format = format;
    result = map(mapping);
  });

  auto* decode_command = app.add_subcommand("decode", "what producer ids are: decode PID...");
  decode_command->allow_extras();
  add_format(decode_command);
  decode_command->callback([&] { result = decode(decode_command->remaining(), format); });

  auto* state_command = app.add_subcommand("state", "what the state topic holds");
  state_command->require_subcommand(1);
  StateListOptions listing;
  auto* list_command = state_command->add_subcommand("list", "who has a salt, and whose each region is");
  add_config(list_command);
  add_format(list_command);
  list_command->add_option("--topic", listing.topic_id, "only this topic, by its id of 22 characters");
  list_command->add_option("--source", listing.source, "only this source, by its name or cluster id");
  list_command->callback([&] {
    listing.config_path = config_path;
    listing.format = format;
    result = state_list(listing);
  });

  auto* demo_command = app.add_subcommand("demo", "two sources with the same producer id, and what becomes of them");
  add_format(demo_command);
  demo_command->callback([&] { result = run_demo({format == Format::json}); });

  auto* health_command = app.add_subcommand("health", "asks a broker through each source's listener");
  int timeout_ms = 3000;
  add_config(health_command);
  add_format(health_command);
  health_command->add_option("--timeout-ms", timeout_ms, "for each listener")
      ->check(CLI::Range(1, 60000))
      ->capture_default_str();
  health_command->callback([&] { result = health(config_path, std::chrono::milliseconds(timeout_ms), format); });

  MirrorCommand copying;
  std::vector<std::string> from, to;
  const std::map<std::string, log::Level> levels{{"debug", log::Level::debug},
                                                 {"info", log::Level::info},
                                                 {"warn", log::Level::warn},
                                                 {"error", log::Level::error}};
  const auto take = [](auto& into, auto parse) {
    return [&into, parse](const std::string& text) {
      auto parsed = parse(text);
      if (!parsed.value) throw CLI::ValidationError(text + " " + parsed.problem);
      into = std::move(*parsed.value);
    };
  };
  const auto add_clusters = [&](CLI::App* command) {
    command->add_option("--from", from, "the source's bootstrap servers, HOST:PORT,...")
        ->delimiter(',')
        ->allow_extra_args(false)
        ->required();
    command->add_option("--to", to, "the destination's")->delimiter(',')->allow_extra_args(false)->required();
    command->add_option("--source-config", copying.source_properties, "a file of client properties for the source")
        ->type_name("FILE");
    command
        ->add_option("--destination-config", copying.destination_properties,
                     "a file of client properties for the destination")
        ->type_name("FILE");
    command->add_option("--exclude", copying.mirror.exclude, "patterns of topics that are left out")
        ->delimiter(',')
        ->allow_extra_args(false);
    command->add_option_function<std::string>("--prefix", take(copying.mirror.topic_prefix, config::parse_topic_part),
                                              "of the topics' names at the destination");
    command->add_option("topics", copying.mirror.topics, "whole names of topics, as patterns: orders 'payments\\..*'")
        ->required();
    command->add_option("--log-level", copying.log_level, "debug, info, warn or error")
        ->transform(CLI::CheckedTransformer(levels))
        ->default_str("info");
    add_format(command);
  };
  const auto run_copying = [&](int (*command)(MirrorCommand)) {
    for (const auto& [texts, cluster] :
         {std::pair(&from, &copying.mirror.source), std::pair(&to, &copying.destination)}) {
      for (const auto& text : *texts) take(cluster->bootstrap_servers.emplace_back(), config::parse_host_port)(text);
    }
    for (const auto* patterns : {&copying.mirror.topics, &copying.mirror.exclude, &copying.mirror.groups})
      for (const auto& pattern : *patterns)
        if (const auto parsed = config::parse_pattern(pattern); !parsed.value)
          throw CLI::ValidationError(pattern + " " + parsed.problem);
    copying.mirror.name = "mirror";
    copying.format = format;
    result = command(copying);
  };

  auto* mirror_command = app.add_subcommand("mirror", "copy topics: the same records at the same offsets");
  add_clusters(mirror_command);
  mirror_command->add_option("--groups", copying.mirror.groups, "patterns of consumer groups whose offsets go along")
      ->delimiter(',')
      ->allow_extra_args(false);
  mirror_command->add_option_function<std::string>("--rate", take(copying.mirror.rate_max, config::parse_rate),
                                                   "bytes a second at most, as 200MiB");
  mirror_command->add_option_function<std::string>("--memory", take(copying.mirror.memory_max, config::parse_memory),
                                                   "for records, 64MiB by default");
  mirror_command->add_option("--group", copying.mirror.group, "the consumer group that instances share");
  mirror_command->add_option_function<std::string>("--session-timeout",
                                                   take(copying.mirror.session_timeout, config::parse_session_timeout),
                                                   "until another instance takes over, 10s by default");
  mirror_command
      ->add_option_function<std::string>(
          "--follow-log-start", take(copying.mirror.follow_log_start, config::parse_follow_log_start),
          "delete from the copy what the source has deleted; on by default, off for adopted copies")
      ->type_name("on|off");
  mirror_command
      ->add_option_function<std::string>("--seeding", take(copying.mirror.seeding, config::parse_seeding),
                                         "fill the holes of new compacted topics with padding that the cleaner "
                                         "removes, instead of markers; auto by default")
      ->type_name("auto|always|never");
  mirror_command->add_flag("--once", copying.is_once, "end when all is copied that is there now");
  mirror_command->add_flag("--dry-run", copying.is_dry_run, "only tell what would be made and copied");
  mirror_command->callback([&] { run_copying(mirror); });

  auto* verify_command = app.add_subcommand("verify", "prove that topics are the same in two clusters");
  add_clusters(verify_command);
  verify_command->callback([&] { run_copying(verify); });

  auto* version_command = app.add_subcommand("version", "print the version");
  version_command->callback([] { std::printf("mirrorpid %s\n", MIRRORPID_VERSION); });

  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    if (app.exit(error) == 0) return exit_done;
    if (std::string_view(error.what()).starts_with("--config is required")) complain(where_to_begin);
    return exit_usage;
  }
  if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) {
    complain("standard output cannot be written");
    result = exit_failed;
  }
  if (Membership::is_any_leaving()) {
    log::finish();
    _exit(result);
  }
  return result;
}
