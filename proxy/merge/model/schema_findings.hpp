#pragma once
#include <string>

#include "proxy/merge/model/context.hpp"
#include "proxy/merge/model/findings.hpp"
#include "proxy/merge/schemas/dialogue.hpp"

namespace proxy {

// Why the key or value of the source's record at `offset` has no translation.
Finding untranslated_record(const MergeClusters& clusters, const std::string& topic, std::int64_t offset,
                            schemas::Use use, const schemas::Obstacle& obstacle);

// That record has its schema id in a header.
Finding id_in_header(const MergeClusters& clusters, const std::string& topic, std::int64_t offset, schemas::Part part);

// Another tool has copied the records before `position` with the source's ids.
Finding untranslated_copies(const MergeRoute& route, std::int64_t position);

// The settings that name the two registries, as the user writes them.
std::string registry_settings(const MergeClusters& clusters);

}  // namespace proxy
