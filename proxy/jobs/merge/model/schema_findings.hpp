#pragma once
#include <string>

#include "proxy/jobs/merge/model/findings.hpp"
#include "proxy/jobs/merge/model/route.hpp"
#include "proxy/jobs/merge/schemas/id_watch.hpp"

namespace proxy {

// Whether the merge has sent all records before the one in question.
enum class Reach : std::uint8_t { reached, foreseen };

// Why the key or value of the source's record at `offset` has no translation.
Finding untranslated_record(const MergeRoute& route, std::int64_t offset, schemas::Use use,
                            const schemas::Obstacle& obstacle, Reach reach = Reach::reached);

// That record has its schema id in a header.
Finding id_in_header(const MergeRoute& route, std::int64_t offset, schemas::Part part);

// Another tool has copied the records before `position` with the source's ids.
Finding untranslated_copies(const MergeRoute& route, std::int64_t position);

Finding changed_id(const MergeRoute& route, const schemas::IdChange& change);

// The settings that name the two registries, as the user writes them.
std::string registry_settings(const MergeClusters& clusters);

// Each states what it costs. `place`: see MergeRoute::reset_command().
std::string new_topic_remedy(const MergeClusters& clusters);
std::string how_to_go_on_with_other_ids(const MergeRoute& route, const std::string& place);

}  // namespace proxy
