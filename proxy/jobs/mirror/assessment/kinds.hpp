#pragma once
#include <array>
#include <stdexcept>

#include "proxy/checks/finding.hpp"
#include "proxy/jobs/copy/admission/objection.hpp"

// What an assessment can find, and how that affects each command.
namespace proxy::assessment {

enum class Purpose { preflight, status, promote, failover, reverse };

enum class Effect {
  none,
  warn,
  skip,  // a warning that the topic is left out
  lack,  // a warning, and the failover fails after it has promoted the topic
  fail,  // the topic is left out, and the command fails after it has dealt with the other topics
  stop,
};

class Kind : public FindingType {
 public:
  consteval Kind(FindingType type, std::array<Effect, 5> by_purpose) : FindingType(type), effects_(by_purpose) {
    fails_failover = effect_on(Purpose::failover) == Effect::lack;
    if (effect_on(Purpose::failover) >= Effect::lack && effect_on(Purpose::status) != Effect::stop)
      throw std::logic_error("Ready means that `failover` would work now");
  }
  Kind(const Kind&) = delete;  // its address identifies it
  Kind& operator=(const Kind&) = delete;

  constexpr Effect effect_on(Purpose purpose) const { return effects_.at(static_cast<std::size_t>(purpose)); }

 private:
  std::array<Effect, 5> effects_;
};

namespace kinds {
using enum Effect;

// clang-format off
//                                                                      preflight status  promote  failover reverse
// The clusters and the selection
inline constexpr Kind source_unreachable{    {"source_unreachable"},   {none,    stop,    none,    none,    none}};
inline constexpr Kind last_known{            {"last_known"},           {none,    warn,    none,    none,    none}};
inline constexpr Kind source_responds{       {"source_responds", "", ": "},
                                                                       {none,    none,    none,    warn,    none}};
inline constexpr Kind unmatched{             {"unmatched"},            {none,    stop,    stop,    fail,    stop}};
inline constexpr Kind reserved{              {"missing"},              {none,    stop,    stop,    none,    none}};
inline constexpr Kind hidden_topics{         admission::found::hidden_topics,
                                                                       {stop,    stop,    stop,    lack,    stop}};
inline constexpr Kind left_out{              {"left_out"},             {warn,    warn,    skip,    none,    skip}};
inline constexpr Kind merged_since{          {"left_out"},             {stop,    stop,    stop,    none,    stop}};
inline constexpr Kind several_sources{       {"unrecorded"},           {none,    stop,    none,    stop,    none}};
inline constexpr Kind unconfirmed_source{    {"unrecorded"},           {none,    none,    none,    warn,    none}};
inline constexpr Kind own_topic_unavailable{ {"unavailable"},          {warn,    stop,    stop,    stop,    stop}};
inline constexpr Kind not_permitted{         {"not_permitted"},        {none,    stop,    stop,    warn,    none}};
inline constexpr Kind read_only{             {"unchecked"},            {none,    warn,    none,    none,    none}};
inline constexpr Kind missing_api{           {"missing_api"},          {none,    warn,    warn,    none,    warn}};
inline constexpr Kind retriable_error{       {"unchecked"},            {warn,    stop,    stop,    warn,    stop}};
inline constexpr Kind denied{                {"unchecked"},            {none,    stop,    stop,    warn,    stop}};
inline constexpr Kind failed_check{          {"unchecked"},            {stop,    stop,    stop,    warn,    stop}};
// What a topic is
inline constexpr Kind unreadable_record{     {"unrecorded"},           {stop,    stop,    stop,    fail,    none}};
inline constexpr Kind reversing{             {"unfinished_command"},   {stop,    stop,    stop,    stop,    none}};
inline constexpr Kind promoted_deleted{      {"promoted"},             {stop,    stop,    stop,    skip,    none}};
inline constexpr Kind original{              {"reversed"},             {warn,    stop,    stop,    skip,    none}};
inline constexpr Kind some_original{         {"reversed"},             {warn,    warn,    stop,    skip,    none}};
inline constexpr Kind hidden_copy{           {"missing"},              {none,    stop,    stop,    fail,    none}};
inline constexpr Kind hidden_source{         {"unchecked"},            {warn,    stop,    stop,    none,    none}};
inline constexpr Kind deleted_source{        {"source_deleted"},       {none,    warn,    skip,    none,    none}};
inline constexpr Kind missing{               {"missing"},              {none,    stop,    stop,    fail,    none}};
inline constexpr Kind uncopied{              {"missing"},              {none,    stop,    none,    lack,    none}};
inline constexpr Kind not_started{           {"missing"},              {none,    warn,    none,    warn,    none}};
inline constexpr Kind not_begun{             {"missing"},              {none,    stop,    none,    lack,    none}};
inline constexpr Kind outgrown{              {"promoted"},             {none,    stop,    warn,    lack,    none}};
inline constexpr Kind leftover{              {"source_deleted"},       {none,    none,    none,    skip,    skip}};
inline constexpr Kind unlisted{              {"unchecked"},            {none,    none,    none,    warn,    none}};
inline constexpr Kind deselected{            {"deselected"},           {none,    stop,    stop,    lack,    none}};
inline constexpr Kind outdated_list{         {"outdated_list"},        {none,    stop,    none,    none,    none}};
inline constexpr Kind unreversed{            {"reversed"},             {stop,    stop,    stop,    fail,    none}};
inline constexpr Kind former_source{         {"destination_fenced"},   {stop,    stop,    stop,    skip,    none}};
inline constexpr Kind stale{                 {"promoted"},             {stop,    stop,    stop,    stop,    none}};
inline constexpr Kind no_standby{            {"diverged", "topic {}: "},
                                                                       {none,    stop,    none,    none,    none}};
inline constexpr Kind unrecorded{            {"unrecorded"},           {none,    stop,    none,    skip,    none}};
inline constexpr Kind unrecorded_copy{       {"unrecorded"},           {none,    stop,    none,    fail,    none}};
inline constexpr Kind foreign_copy{          {"unrecorded"},           {none,    stop,    stop,    none,    none}};
inline constexpr Kind topic_in_use{          {"topic_in_use"},         {stop,    stop,    stop,    none,    none}};
inline constexpr Kind foreign_promotion{     {"unfinished_command"},   {stop,    none,    none,    none,    none}};
inline constexpr Kind replaced_source{       {"source_replaced"},      {stop,    stop,    stop,    none,    none}};
inline constexpr Kind promoted{              {"promoted"},             {stop,    stop,    none,    warn,    none}};
inline constexpr Kind some_promoted{         {"promoted"},             {stop,    warn,    none,    warn,    none}};
inline constexpr Kind released{              {"released"},             {stop,    stop,    stop,    lack,    none}};
inline constexpr Kind copied_back{           {"reversed"},             {stop,    stop,    warn,    warn,    none}};
inline constexpr Kind some_copied_back{      {"reversed"},             {stop,    warn,    warn,    warn,    none}};
inline constexpr Kind committed{             {"unfinished_command"},   {stop,    stop,    none,    none,    none}};
inline constexpr Kind unrestored{            {"unrestored"},           {none,    warn,    warn,    warn,    warn}};
inline constexpr Kind incomplete_promotion{  {"promoted"},             {none,    none,    stop,    none,    none}};
inline constexpr Kind first_copy{            {"seeding"},              {none,    stop,    stop,    lack,    none}};
inline constexpr Kind replicating{           {"seeding"},              {none,    stop,    stop,    warn,    none}};
inline constexpr Kind incomplete{            {"incomplete_copy"},      {none,    stop,    none,    lack,    none}};
inline constexpr Kind unconfirmed_end{       {"unconfirmed_end"},      {none,    stop,    none,    lack,    none}};
inline constexpr Kind promoting{             {"unfinished_command"},   {warn,    stop,    none,    none,    none}};
// The state of a copy
inline constexpr Kind unavailable{           {"unavailable"},          {stop,    stop,    stop,    warn,    stop}};
inline constexpr Kind fewer_partitions{      {"partition_count"},      {none,    stop,    none,    none,    none}};
inline constexpr Kind more_partitions{       {"partition_count"},      {stop,    stop,    stop,    none,    none}};
inline constexpr Kind weaker_copy{           {"weaker_copy"},          {warn,    warn,    warn,    warn,    none}};
inline constexpr Kind too_few_replicas{      {"weaker_copy"},          {warn,    stop,    warn,    warn,    none}};
inline constexpr Kind disputed_default{      {"settings"},             {warn,    warn,    warn,    none,    none}};
inline constexpr Kind harmful_setting{       {"settings"},             {none,    stop,    none,    none,    none}};
inline constexpr Kind config_refused{        {"settings"},             {stop,    none,    stop,    none,    none}};
inline constexpr Kind config_adjusted{       {"settings"},             {warn,    none,    warn,    none,    none}};
inline constexpr Kind diverged{              {"diverged"},             {stop,    stop,    stop,    none,    none}};
inline constexpr Kind records_deleted{       {"records_deleted"},      {stop,    stop,    stop,    none,    none}};
inline constexpr Kind missed_tombstones{     {"missed_tombstones"},    {warn,    stop,    stop,    lack,    none}};
inline constexpr Kind late_start{            {"late_start"},           {warn,    warn,    warn,    warn,    none}};
inline constexpr Kind held_records{          {"held_records"},         {none,    warn,    none,    none,    none}};
inline constexpr Kind not_running{           {"not_running"},          {none,    stop,    none,    none,    none}};
inline constexpr Kind idle{                  {"not_running"},          {none,    warn,    none,    none,    none}};
inline constexpr Kind lagging{               {"lagging"},              {none,    stop,    none,    none,    none}};
inline constexpr Kind far_behind{            {"lagging"},              {none,    stop,    none,    lack,    none}};
inline constexpr Kind falling_behind{        {"falling_behind"},       {none,    stop,    warn,    none,    none}};
inline constexpr Kind blocked{               {"blocked"},              {none,    stop,    warn,    none,    none}};
inline constexpr Kind stopped{               {"blocked"},              {none,    stop,    stop,    lack,    none}};
inline constexpr Kind long_transaction{      {"open_transaction"},     {none,    stop,    none,    none,    none}};
inline constexpr Kind open_transaction{      {"open_transaction"},     {none,    warn,    none,    none,    none}};
inline constexpr Kind unknown_lag{           {"unchecked"},            {none,    none,    none,    warn,    none}};
inline constexpr Kind foreign_group{         {"foreign_group"},        {none,    stop,    stop,    none,    none}};
// The fence
inline constexpr Kind source_fenced{         {"source_fenced"},        {warn,    stop,    stop,    lack,    none}};
inline constexpr Kind source_is_copy{        {"source_is_copy"},       {none,    none,    stop,    none,    none}};
inline constexpr Kind unpromotable{          {"unpromotable"},         {none,    none,    stop,    none,    none}};
inline constexpr Kind fence_risk{            {"fence_risk"},           {none,    none,    warn,    none,    none}};
// Groups and access
inline constexpr Kind no_groups{             {"no_groups"},            {none,    warn,    none,    none,    none}};
inline constexpr Kind groups_unsynced{       {"no_groups"},            {none,    stop,    none,    lack,    none}};
inline constexpr Kind groups_hidden{         admission::found::hidden_groups,
                                                                       {stop,    stop,    stop,    lack,    none}};
inline constexpr Kind group_ahead{           {"group_ahead"},          {none,    stop,    none,    lack,    none}};
inline constexpr Kind group_active{          {"group_active"},         {none,    none,    stop,    none,    none}};
inline constexpr Kind group_behind{          {"group_behind"},         {none,    stop,    none,    none,    none}};
inline constexpr Kind group_missing{         {"group_behind"},         {none,    stop,    none,    lack,    none}};
inline constexpr Kind group_before_start{    {"group_before_start"},   {none,    stop,    stop,    none,    none}};
inline constexpr Kind group_past_end{        {"group_past_end"},       {none,    warn,    none,    none,    none}};
inline constexpr Kind offsets_held{          {"offsets_held"},         {none,    stop,    none,    none,    none}};
inline constexpr Kind transaction_hold{      {"offsets_held"},         {none,    warn,    none,    none,    none}};
inline constexpr Kind overtaken{             {"overtaken"},            {none,    stop,    warn,    lack,    none}};
inline constexpr Kind rewind{                {"rewind"},               {none,    none,    none,    warn,    none}};
inline constexpr Kind reread{                {"reread"},               {none,    warn,    none,    warn,    none}};
inline constexpr Kind may_skip{              {"may_skip"},             {none,    stop,    none,    lack,    none}};
inline constexpr Kind groups_unchecked{      {"unchecked"},            {none,    stop,    warn,    none,    none}};
inline constexpr Kind groups_unsyncable{     {"no_groups"},            {none,    none,    stop,    none,    none}};
inline constexpr Kind open_copy{             {"open_copy"},            {stop,    stop,    stop,    none,    stop}};
inline constexpr Kind acls_differ{           {"acls"},                 {none,    stop,    none,    none,    none}};
inline constexpr Kind acls_unsynced{         {"acls"},                 {none,    warn,    warn,    none,    none}};
inline constexpr Kind acls_blocked{          {"acls"},                 {none,    stop,    stop,    none,    none}};
inline constexpr Kind acls_never_synced{     {"acls"},                 {none,    stop,    none,    warn,    none}};
inline constexpr Kind acls_withheld{         {"acls"},                 {none,    stop,    stop,    warn,    none}};
inline constexpr Kind acls_skipped{          {"acls"},                 {none,    warn,    warn,    warn,    none}};
inline constexpr Kind quotas_differ{         {"quotas"},               {none,    stop,    none,    none,    none}};
inline constexpr Kind quotas_unsynced{       {"quotas"},               {none,    warn,    none,    none,    none}};
inline constexpr Kind scram_users{           {"scram_users"},          {none,    warn,    warn,    none,    none}};
inline constexpr Kind access_unchecked{      {"unchecked"},            {none,    warn,    none,    none,    none}};
// `reverse`
inline constexpr Kind irreversible{          {"irreversible"},         {none,    none,    none,    none,    stop}};
inline constexpr Kind not_reversed{          {"not_reversed"},         {none,    none,    none,    none,    skip}};
inline constexpr Kind reversal_risk{         {"reversal_risk"},        {none,    none,    none,    none,    warn}};
// clang-format on

// An operator can accept these by their codes. A failover also goes by the codes of the findings of its steps.
inline constexpr std::array acceptable{&deselected,         &unrecorded_copy, &topic_in_use,  &unconfirmed_end,
                                       &missed_tombstones,  &groups_unsynced, &groups_hidden, &groups_unsyncable,
                                       &group_ahead,        &group_active,    &group_behind,  &group_missing,
                                       &group_before_start, &may_skip,        &open_copy,     &hidden_topics};

}  // namespace kinds
}  // namespace proxy::assessment
