% Made by `npm run docs` from the node's own registry; not to be edited.
\name{althing_methods}
\alias{althing_methods}
\title{Methods of a node}
\description{
All methods of the admin RPC, as functions of what \code{\link{althing_connect}} returns. Answers are lists;
\code{\link[=as.data.frame.althing_answer]{as.data.frame}} takes those that have rows. What the node refuses is an
error of the class that is named here.
}
\section{node}{
\describe{
  \item{\code{node$node$status()}}{Show this node's identity, version, federation and load.
    Roles: admin, data_scientist, privacy_officer, auditor.}
  \item{\code{node$node$doctor()}}{Check ports, clock, disk, keys, training backend and the reachability of peers.
    Roles: admin, privacy_officer, auditor.}
  \item{\code{node$node$resources()}}{Show measurements of this node's disk, clock, worker load, memory and connections.
    Roles: admin, privacy_officer, auditor.}
  \item{\code{node$node$expiries()}}{List what will soon expire or run out, with the command that fixes each.
    Roles: admin, privacy_officer, auditor.}
  \item{\code{node$node$stop()}}{Stop this node gracefully.
    Roles: admin.}
}}
\section{advisory}{
\describe{
  \item{\code{node$advisory$list()}}{List the stored results that an earlier version computed.
    Roles: admin, privacy_officer, auditor.}
}}
\section{peer}{
\describe{
  \item{\code{node$peer$list()}}{List known peers and their connection state.
    Roles: admin, data_scientist, privacy_officer, auditor.}
  \item{\code{node$peer$test(ticket = NULL)}}{Test the connections to and from each member, report what blocks them, and draft a request for firewall changes.
    \code{ticket}: text.
    Roles: admin.
    Errors: \code{federation.bad_ticket}.}
}}
\section{disk}{
\describe{
  \item{\code{node$disk$show(jobs = NULL)}}{Show what uses the data directory's disk, by kind and by job.
    \code{jobs}: whole number.
    Roles: admin.}
  \item{\code{node$disk$free(jobs = NULL, endedBefore = NULL, dryRun = NULL)}}{Remove the models and round data of ended jobs; their charges and audit entries stay.
    \code{jobs}: several: text.
    \code{endedBefore}: text.
    \code{dryRun}: TRUE or FALSE.
    Roles: admin.
    Errors: \code{job.not_found}, \code{job.in_use}.}
}}
\section{backup}{
\describe{
  \item{\code{node$backup$check()}}{Verify the journal, blobs and embeddings, and return the digests that a backup's copy must have.
    Roles: admin.
    Errors: \code{backup.damaged_source}.}
}}
\section{federation}{
\describe{
  \item{\code{node$federation$create(name, rules = NULL, withoutRecords = NULL)}}{Create a federation with this node as its first member.
    \code{name}: text.
    \code{rules}: named list.
    \code{withoutRecords}: TRUE or FALSE.
    Roles: admin.
    Errors: \code{federation.already_member}, \code{federation.bad_rules}.}
  \item{\code{node$federation$invite(organization, expiresInHours = NULL, withoutRecords = NULL)}}{Issue a single-use, expiring invitation ticket for an organization.
    \code{organization}: text.
    \code{expiresInHours}: whole number.
    \code{withoutRecords}: TRUE or FALSE.
    Roles: admin.
    Errors: \code{federation.none}, \code{federation.bad_rules}, \code{federation.unworkable_rules}, \code{federation.rules_changed}.}
  \item{\code{node$federation$join(ticket, declaration = NULL, waitSeconds = NULL, holdJobs = NULL)}}{Request to join a federation with an invitation ticket. The request replaces one that was refused or that no member received, and membership begins with the first charter version that lists this node.
    \code{ticket}: text.
    \code{declaration}: named list.
    \code{waitSeconds}: whole number.
    \code{holdJobs}: TRUE or FALSE.
    Roles: admin.
    Errors: \code{federation.already_member}, \code{federation.bad_ticket}, \code{federation.ticket_expired}, \code{federation.unreachable}, \code{federation.refused}.}
  \item{\code{node$federation$confirm(charterHash, shownVersion = NULL)}}{Confirm this node's charter with the hash that other members reported over another channel.
    \code{charterHash}: text.
    \code{shownVersion}: whole number.
    Roles: admin, privacy_officer.
    Errors: \code{federation.none}, \code{federation.not_member}, \code{federation.charter_mismatch}, \code{federation.charter_changed}.}
  \item{\code{node$federation$pending()}}{List requests that are waiting for members' approval.
    Roles: admin, privacy_officer, auditor.
    Errors: \code{federation.none}.}
  \item{\code{node$federation$approve(requestId)}}{Approve a pending request on behalf of this organization.
    \code{requestId}: text.
    Roles: admin, privacy_officer.
    Errors: \code{federation.request_not_found}, \code{federation.unworkable_rules}.}
  \item{\code{node$federation$reject(requestId, reason = NULL)}}{Reject a pending request on behalf of this organization.
    \code{requestId}: text.
    \code{reason}: text.
    Roles: admin, privacy_officer.
    Errors: \code{federation.request_not_found}, \code{federation.already_approved}.}
  \item{\code{node$federation$show()}}{Show the charter, the members, the quorum and how many members can be offline.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{federation.none}.}
  \item{\code{node$federation$charter(version = NULL)}}{Get a charter version exactly as agreed, with the federation's signature.
    \code{version}: whole number.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{federation.none}, \code{federation.version_not_found}.}
  \item{\code{node$federation$rules()}}{Get the rules in force as a YAML file to edit.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{federation.none}.}
  \item{\code{node$federation$preview(rules, basedOnVersion = NULL)}}{Show how a rules file would change the rules, without proposing it.
    \code{rules}: named list or text.
    \code{basedOnVersion}: whole number.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{federation.none}, \code{federation.bad_rules}, \code{federation.rules_changed}.}
  \item{\code{node$federation$amend(rules, basedOnVersion = NULL)}}{Propose and approve an amendment of the rules; it takes effect when a quorum approves.
    \code{rules}: named list or text.
    \code{basedOnVersion}: whole number.
    Roles: admin.
    Errors: \code{federation.none}, \code{federation.not_member}, \code{federation.bad_rules}, \code{federation.rules_changed}, \code{federation.no_change}, \code{federation.unworkable_rules}.}
  \item{\code{node$federation$leave()}}{Leave the federation.
    Roles: admin.
    Errors: \code{federation.none}.}
  \item{\code{node$federation$expel(peer, reason)}}{Propose expelling a member; this takes effect when a quorum approves.
    \code{peer}: text.
    \code{reason}: text.
    Roles: admin.
    Errors: \code{federation.none}, \code{federation.not_member}, \code{federation.member_not_found}, \code{federation.ambiguous_member}.}
}}
\section{keys}{
\describe{
  \item{\code{node$keys$show()}}{Show the federation's threshold key, its shareholders and any key generation in progress.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{federation.none}.}
  \item{\code{node$keys$refresh()}}{Request a refresh of all key shares, and return before it completes; the key itself does not change.
    Roles: admin, privacy_officer.
    Errors: \code{federation.none}, \code{keys.none}, \code{keys.no_share}.}
  \item{\code{node$keys$reshare(threshold = NULL, refreshDays = NULL, newKey = NULL)}}{Propose a new threshold, refresh period or key; a quorum must approve.
    \code{threshold}: whole number.
    \code{refreshDays}: whole number.
    \code{newKey}: TRUE or FALSE.
    Roles: admin.
    Errors: \code{federation.none}, \code{federation.not_member}, \code{keys.bad_threshold}, \code{keys.no_change}, \code{keys.none}.}
  \item{\code{node$keys$recover()}}{Ask the other shareholders to recover this node's lost share; they may need to approve, and the call does not wait for them.
    Roles: admin, privacy_officer.
    Errors: \code{federation.none}, \code{keys.none}.}
  \item{\code{node$keys$approve(member)}}{Approve the recovery of a member's share, by organization name or peer ID.
    \code{member}: text.
    Roles: admin, privacy_officer.
    Errors: \code{federation.none}, \code{federation.ambiguous_member}, \code{keys.no_repair}.}
}}
\section{data}{
\describe{
  \item{\code{node$data$add(name, path, description = NULL, stream = NULL, table = NULL, credentials = NULL, decimal = NULL, capacity = NULL, safeHarbor = NULL, accept = NULL, budgetOf = NULL, reason = NULL, sheet = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, mapping = NULL, statement = NULL, sources = NULL, records = NULL)}}{Register a dataset, with a schema from the catalog or an inline schema.
    \code{name}: text.
    \code{path}: text.
    \code{description}: text or named list.
    \code{stream}: TRUE or FALSE.
    \code{table}: text.
    \code{credentials}: text.
    \code{decimal}: "point", "comma".
    \code{capacity}: whole number.
    \code{safeHarbor}: TRUE or FALSE.
    \code{accept}: TRUE or FALSE or "values".
    \code{budgetOf}: text.
    \code{reason}: text.
    \code{sheet}: text.
    \code{dateFormat}: text.
    \code{missingValues}: several: any value or any value.
    \code{formats}: named list.
    \code{encoding}: text.
    \code{layout}: several: "row-names", "trailing-separator", "literal-quotes".
    \code{mapping}: named list.
    \code{statement}: named list.
    \code{sources}: several: named list.
    \code{records}: whole number.
    Roles: admin.
    Errors: \code{data.exists}, \code{data.unreadable}, \code{data.bad_description}, \code{data.unknown_description}, \code{data.cannot_stream}, \code{data.bad_address}, \code{data.wrong_format}, \code{data.choose_sheet}, \code{data.choose_unit}, \code{data.bad_folder}, \code{data.past_limit}, \code{data.no_header}, \code{data.wrong_columns}, \code{data.not_numeric}, \code{data.unlikely_values}, \code{data.not_records}, \code{data.ambiguous_numbers}, \code{data.ambiguous_dates}, \code{data.bad_format}, \code{data.bad_mapping}, \code{data.over_capacity}, \code{data.several_budgets}, \code{data.bad_budget_choice}, \code{data.rehearsal_schema}.}
  \item{\code{node$data$draft(path, sheet = NULL, headerLine = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, name = NULL, label = NULL, person = NULL, bounds = NULL, defaultBounds = NULL, categories = NULL, copyCategories = NULL, ignore = NULL, units = NULL, unreadableAsMissing = NULL)}}{Draft a schema for data.add from a file's columns and your declarations, as `althing data describe` does; nothing is registered or spent.
    \code{path}: text.
    \code{sheet}: text.
    \code{headerLine}: whole number.
    \code{decimal}: "point", "comma".
    \code{dateFormat}: text.
    \code{missingValues}: several: any value or any value.
    \code{formats}: named list.
    \code{encoding}: text.
    \code{layout}: several: "row-names", "trailing-separator", "literal-quotes".
    \code{name}: text.
    \code{label}: text.
    \code{person}: text or false.
    \code{bounds}: several: text.
    \code{defaultBounds}: text.
    \code{categories}: several: text.
    \code{copyCategories}: several: text.
    \code{ignore}: several: text.
    \code{units}: named list.
    \code{unreadableAsMissing}: TRUE or FALSE.
    Roles: admin.
    Errors: \code{data.unreadable}, \code{data.choose_sheet}, \code{data.past_limit}, \code{usage.no_such_column}, \code{usage.invalid}, \code{train.no_column}, \code{train.bad_declaration}.}
  \item{\code{node$data$extend(name, path = NULL, capacity = NULL, disjoint = NULL, replace = NULL, reason = NULL, mapping = NULL, stream = NULL, accept = NULL, credentials = NULL, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL)}}{Add a delivery to a dataset, or replace the files of deliveries.
    \code{name}: text.
    \code{path}: text.
    \code{capacity}: whole number.
    \code{disjoint}: TRUE or FALSE.
    \code{replace}: named list.
    \code{reason}: text.
    \code{mapping}: named list.
    \code{stream}: TRUE or FALSE.
    \code{accept}: TRUE or FALSE.
    \code{credentials}: text.
    \code{sheet}: text.
    \code{decimal}: "point", "comma".
    \code{dateFormat}: text.
    \code{missingValues}: several: any value or any value.
    \code{formats}: named list.
    \code{encoding}: text.
    \code{layout}: several: "row-names", "trailing-separator", "literal-quotes".
    Roles: admin.
    Errors: \code{data.not_found}, \code{data.cannot_extend}, \code{data.nothing_new}, \code{data.known_records}, \code{data.not_disjoint}, \code{data.no_delivery}, \code{data.bad_mapping}, \code{data.ambiguous_numbers}, \code{data.ambiguous_dates}, \code{data.changed}, \code{data.unreadable}, \code{data.wrong_columns}, \code{data.unlikely_values}, \code{data.not_records}, \code{data.over_capacity}, \code{data.needs_stream}, \code{data.several_budgets}, \code{budget.delegated}.}
  \item{\code{node$data$list()}}{List this organization's datasets.
    Roles: admin, data_scientist, privacy_officer, auditor.}
  \item{\code{node$data$paths()}}{List the files, folders and addresses that each dataset and its deliveries are read from, including a dataset that is still being registered.
    Roles: admin.}
  \item{\code{node$data$show(name)}}{Show a dataset's columns, its size and the jobs that use it.
    \code{name}: text.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{data.not_found}.}
  \item{\code{node$data$remove(name)}}{Unregister a dataset; the file and the record of its spent budget are kept.
    \code{name}: text.
    Roles: admin.
    Errors: \code{data.not_found}.}
  \item{\code{node$data$passes()}}{Show the progress of the running passes over folders.
    Roles: admin, data_scientist, privacy_officer, auditor.}
  \item{\code{node$data$publish(name, accept = NULL)}}{Publish a dataset's name and public schema to the current and future members of the federation.
    \code{name}: text.
    \code{accept}: TRUE or FALSE.
    Roles: admin, privacy_officer.
    Errors: \code{data.not_found}, \code{federation.not_member}, \code{offers.measured_schema}, \code{offers.past_limit}.}
  \item{\code{node$data$unpublish(name)}}{Withdraw a published schema; members may have kept a copy.
    \code{name}: text.
    Roles: admin, privacy_officer.
    Errors: \code{data.not_found}.}
  \item{\code{node$data$offers(name = NULL)}}{List this organization's datasets and those that members publish, and where their schemas differ.
    \code{name}: text.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{data.not_found}.}
  \item{\code{node$data$schema(name, waitFor = NULL)}}{Show the schema that a job on a dataset gets: this organization's, or else the one that the members publish.
    \code{name}: text.
    \code{waitFor}: text or several: text.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{data.not_found}, \code{job.schemas_differ}, \code{federation.ambiguous_member}.}
  \item{\code{node$data$match(path, job = NULL, again = NULL, model = NULL, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, mapping = NULL, answers = NULL, schema = NULL)}}{List all mismatches between a file and a job's, a dataset's, a model's or a given schema, and suggest a mapping; nothing is registered or sent.
    \code{path}: text.
    \code{job}: text.
    \code{again}: text.
    \code{model}: text.
    \code{sheet}: text.
    \code{decimal}: "point", "comma".
    \code{dateFormat}: text.
    \code{missingValues}: several: any value or any value.
    \code{formats}: named list.
    \code{encoding}: text.
    \code{layout}: several: "row-names", "trailing-separator", "literal-quotes".
    \code{mapping}: named list.
    \code{answers}: named list.
    \code{schema}: named list.
    Roles: admin.
    Errors: \code{job.not_found}, \code{job.decided}, \code{job.takes_no_file}, \code{train.not_found}, \code{data.unreadable}, \code{data.bad_mapping}, \code{data.bad_description}, \code{model.not_found}, \code{evaluation.unsupported_model}.}
}}
\section{file}{
\describe{
  \item{\code{node$file$list(folder = NULL)}}{List the folders that the operator has allowed in `data.folders`, or the contents of one.
    \code{folder}: text.
    Roles: admin.
    Errors: \code{file.not_allowed}, \code{file.unreadable_folder}, \code{file.too_many_entries}.}
}}
\section{job}{
\describe{
  \item{\code{node$job$submit(spec, code = NULL)}}{Sign a job spec and propose it to the federation.
    \code{spec}: named list.
    \code{code}: several: named list.
    Roles: admin, data_scientist.
    Errors: \code{job.invalid}, \code{job.no_starting_model}, \code{data.changed}, \code{trainer.away}, \code{trainer.not_found}, \code{trainer.bad_bundle}, \code{trainer.needs_approval}, \code{trainer.no_isolation}, \code{trainer.unmet_requirements}, \code{policy.bundles}, \code{federation.none}, \code{federation.ambiguous_member}.}
  \item{\code{node$job$check(file)}}{Check a job file against the charter, policy and budget, and report its cost; nothing is proposed or spent.
    \code{file}: text.
    Roles: admin, data_scientist.}
  \item{\code{node$job$keys(job = NULL, spec = NULL)}}{Report how a job parses this organization's keys; available to admins, and to privacy officers for proposed jobs, and otherwise empty.
    \code{job}: text.
    \code{spec}: named list.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{job.not_found}, \code{job.invalid}, \code{federation.ambiguous_member}.}
  \item{\code{node$job$plan(spec, records = NULL, roundTripMs = NULL, megabitsPerSecond = NULL, standIn = NULL, ceiling = NULL)}}{Estimate a job's cost under each supported protocol, or forecast a training job's accuracy; nothing is proposed.
    \code{spec}: named list.
    \code{records}: whole number.
    \code{roundTripMs}: number.
    \code{megabitsPerSecond}: number.
    \code{standIn}: text.
    \code{ceiling}: number.
    Roles: admin, data_scientist.
    Errors: \code{job.invalid}, \code{job.one_protocol}, \code{policy.private_stand_in}, \code{federation.none}, \code{federation.ambiguous_member}.}
  \item{\code{node$job$list(endedLimit = NULL)}}{List jobs, newest first.
    \code{endedLimit}: whole number.
    Roles: admin, data_scientist, privacy_officer, auditor.}
  \item{\code{node$job$show(job)}}{Show a job's spec, participants and rounds.
    \code{job}: text.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{job.not_found}.}
  \item{\code{node$job$figures(job, ownNames = NULL)}}{Draw the figures of a job's result as SVG; plots of a model require a role that may export the model.
    \code{job}: text.
    \code{ownNames}: TRUE or FALSE.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{job.not_found}.}
  \item{\code{node$job$report(job, format = NULL)}}{Make a completed job's report, with its tables, figures and methods, as HTML, PDF, Word or CSV.
    \code{job}: text.
    \code{format}: "html", "pdf", "docx", "csv", "json".
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{job.not_found}, \code{job.not_finished}.}
  \item{\code{node$job$status(job)}}{Show who is in a job's current round, who it is waiting for, and why.
    \code{job}: text.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{job.not_found}.}
  \item{\code{node$job$rounds(job, first = NULL)}}{List a job's finished rounds, starting at round `first` (zero-based).
    \code{job}: text.
    \code{first}: whole number.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{job.not_found}.}
  \item{\code{node$job$approve(job, without = NULL)}}{Accept a job on behalf of this organization.
    \code{job}: text.
    \code{without}: several: whole number.
    Roles: admin, privacy_officer.
    Errors: \code{job.invalid}, \code{job.not_found}, \code{job.decided}, \code{job.ended}, \code{job.refused_by_policy}, \code{job.member_gone}, \code{job.needs_file}, \code{trainer.needs_approval}, \code{trainer.away}.}
  \item{\code{node$job$reject(job, reason = NULL)}}{Reject a job on behalf of this organization.
    \code{job}: text.
    \code{reason}: text.
    Roles: admin, privacy_officer.
    Errors: \code{job.not_found}, \code{job.decided}, \code{job.ended}.}
  \item{\code{node$job$abort(job, reason = NULL)}}{Stop a job permanently.
    \code{job}: text.
    \code{reason}: text.
    Roles: admin, data_scientist, privacy_officer.
    Errors: \code{job.not_found}, \code{job.ended}.}
  \item{\code{node$job$resume(job)}}{Resume a waiting or failed job from its last agreed round.
    \code{job}: text.
    Roles: admin, data_scientist.
    Errors: \code{job.not_found}, \code{job.ended}.}
  \item{\code{node$job$continue(job)}}{Allow a job to continue after it halted because a round without noise was lost, or because it reached the yearly key quota.
    \code{job}: text.
    Roles: admin, privacy_officer.
    Errors: \code{job.not_found}, \code{job.not_waiting}.}
  \item{\code{node$job$curve(job, first = NULL)}}{Show a job's federated metrics, its metrics on this organization's records and the scalars that its script logged, from round `first` (zero-based); auditors get only the federated metrics.
    \code{job}: text.
    \code{first}: whole number.
    Roles: admin, privacy_officer, auditor.
    Errors: \code{job.not_found}.}
  \item{\code{node$job$file(job, path, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, stream = NULL, statement = NULL, mapping = NULL, review = NULL, acceptMapping = NULL, answers = NULL, strict = NULL, person = NULL, accept = NULL)}}{Select this organization's data file for a job that asks for one; job.approve then accepts the job.
    \code{job}: text.
    \code{path}: text.
    \code{sheet}: text.
    \code{decimal}: "point", "comma".
    \code{dateFormat}: text.
    \code{missingValues}: several: any value or any value.
    \code{formats}: named list.
    \code{encoding}: text.
    \code{layout}: several: "row-names", "trailing-separator", "literal-quotes".
    \code{stream}: TRUE or FALSE.
    \code{statement}: named list.
    \code{mapping}: named list.
    \code{review}: TRUE or FALSE.
    \code{acceptMapping}: TRUE or FALSE.
    \code{answers}: named list.
    \code{strict}: TRUE or FALSE.
    \code{person}: false.
    \code{accept}: TRUE or FALSE.
    Roles: admin.
    Errors: \code{job.not_found}, \code{job.decided}, \code{job.takes_no_file}, \code{data.exists}, \code{data.unreadable}, \code{data.wrong_columns}, \code{data.not_records}, \code{data.unlikely_values}, \code{data.unknown_label}, \code{data.mapping_needed}, \code{data.known_records}, \code{data.bad_mapping}, \code{budget.unit}.}
}}
\section{schedule}{
\describe{
  \item{\code{node$schedule$add(name, spec, every, yearlyEpsilon, yearlyDelta = NULL, start = NULL)}}{Submit a job once in every period, within a yearly privacy budget.
    \code{name}: text.
    \code{spec}: named list.
    \code{every}: "day", "week", "month", "quarter".
    \code{yearlyEpsilon}: number.
    \code{yearlyDelta}: number.
    \code{start}: text.
    Roles: admin, data_scientist.
    Errors: \code{schedule.exists}, \code{schedule.too_many}, \code{schedule.no_privacy}, \code{budget.exceeded}, \code{job.invalid}.}
  \item{\code{node$schedule$list()}}{List schedules.
    Roles: admin, data_scientist, privacy_officer, auditor.}
  \item{\code{node$schedule$show(name)}}{Show a schedule's jobs and its yearly budget.
    \code{name}: text.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{schedule.not_found}.}
  \item{\code{node$schedule$remove(name)}}{Remove a schedule; the jobs that it has submitted continue.
    \code{name}: text.
    Roles: admin, data_scientist, privacy_officer.
    Errors: \code{schedule.not_found}.}
}}
\section{model}{
\describe{
  \item{\code{node$model$list()}}{List trained models and the fits of studies, newest first.
    Roles: admin, data_scientist, privacy_officer, auditor.}
  \item{\code{node$model$show(job, round = NULL, analysis = NULL)}}{Show a job's latest model and its model card.
    \code{job}: text.
    \code{round}: whole number or "best".
    \code{analysis}: whole number or text.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{model.not_found}, \code{model.removed}, \code{model.several_fits}, \code{model.cannot_predict}.}
  \item{\code{node$model$import(path)}}{Import a model from a file, for use as a job's starting model.
    \code{path}: text.
    Roles: admin.
    Errors: \code{model.unreadable}, \code{learning.invalid_onnx}, \code{learning.invalid_safetensors}, \code{learning.invalid_layers_model}, \code{learning.invalid_model}, \code{learning.not_finite}.}
  \item{\code{node$model$export(job, format, personal = NULL, round = NULL, horizons = NULL, analysis = NULL, ownNames = NULL)}}{List the files of a job's latest model in a given format, with their hashes and download paths; the main file comes first.
    \code{job}: text.
    \code{format}: "onnx", "tfjs", "safetensors", "xgboost".
    \code{personal}: TRUE or FALSE.
    \code{round}: whole number or "best".
    \code{horizons}: several: number.
    \code{analysis}: whole number or text.
    \code{ownNames}: TRUE or FALSE.
    Roles: admin, data_scientist.
    Errors: \code{model.not_found}, \code{model.removed}, \code{model.no_personal}, \code{model.clustered}, \code{model.wrong_format}, \code{model.several_fits}, \code{model.cannot_predict}, \code{model.bad_horizon}, \code{job.not_disclosed}.}
  \item{\code{node$model$predict(job, rows, personal = NULL, horizons = NULL, analysis = NULL, allowMissing = NULL, accept = NULL)}}{Apply a job's latest model to rows of features.
    \code{job}: text.
    \code{rows}: several: several: any value or named list.
    \code{personal}: TRUE or FALSE.
    \code{horizons}: several: number.
    \code{analysis}: whole number or text.
    \code{allowMissing}: TRUE or FALSE.
    \code{accept}: TRUE or FALSE.
    Roles: admin, data_scientist.
    Errors: \code{model.not_found}, \code{model.removed}, \code{model.bad_input}, \code{model.bad_horizon}, \code{model.not_finite}, \code{data.unlikely_values}, \code{model.several_fits}, \code{model.cannot_predict}, \code{model.no_personal}, \code{model.clustered}, \code{job.not_disclosed}.}
  \item{\code{node$model$evaluate(job, dataset = NULL, by = NULL, where = NULL, against = NULL, analysis = NULL, againstColumn = NULL, horizons = NULL, thresholds = NULL, weights = NULL, personal = NULL)}}{Evaluate a job's latest model on this organization's test set, or compare it with another model; the metrics are exact and nothing is charged. An auditor gets the metrics that the job released instead.
    \code{job}: text.
    \code{dataset}: text.
    \code{by}: text or named list.
    \code{where}: text.
    \code{against}: text.
    \code{analysis}: whole number or text.
    \code{againstColumn}: text.
    \code{horizons}: several: number.
    \code{thresholds}: several: number.
    \code{weights}: "persons", "rows".
    \code{personal}: TRUE or FALSE.
    Roles: admin, privacy_officer, auditor.
    Errors: \code{model.not_found}, \code{model.clustered}, \code{model.several_fits}, \code{evaluation.not_for_fits}, \code{data.not_found}, \code{data.bad_derivation}, \code{expression.invalid}, \code{expression.too_large}, \code{evaluation.other_records}, \code{evaluation.bad_groups}, \code{query.unknown_column}, \code{model.no_personal}, \code{model.not_finite}, \code{evaluation.no_records}, \code{evaluation.bad_column}, \code{evaluation.other_split}, \code{model.bad_horizon}, \code{evaluation.too_large}, \code{model.cannot_predict}.}
  \item{\code{node$model$validate(job, path = NULL, dataset = NULL, by = NULL, where = NULL, horizons = NULL, thresholds = NULL, weights = NULL, against = NULL, againstColumn = NULL, analysis = NULL, personal = NULL, mapping = NULL, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, accept = NULL, report = NULL)}}{Measure a model's discrimination, calibration and error on every row of a file or a dataset, with intervals and by subgroup, or compare it with another model there; the metrics are exact, and nothing is registered or charged.
    \code{job}: text.
    \code{path}: text.
    \code{dataset}: text.
    \code{by}: text or named list.
    \code{where}: text.
    \code{horizons}: several: number.
    \code{thresholds}: several: number.
    \code{weights}: "persons", "rows".
    \code{against}: text.
    \code{againstColumn}: text.
    \code{analysis}: whole number or text.
    \code{personal}: TRUE or FALSE.
    \code{mapping}: named list.
    \code{sheet}: text.
    \code{decimal}: "point", "comma".
    \code{dateFormat}: text.
    \code{missingValues}: several: any value or any value.
    \code{formats}: named list.
    \code{encoding}: text.
    \code{layout}: several: "row-names", "trailing-separator", "literal-quotes".
    \code{accept}: TRUE or FALSE.
    \code{report}: "html", "pdf", "docx", "csv", "json".
    Roles: admin, privacy_officer.
    Errors: \code{model.not_found}, \code{model.clustered}, \code{model.several_fits}, \code{data.not_found}, \code{data.bad_derivation}, \code{expression.invalid}, \code{expression.too_large}, \code{evaluation.other_records}, \code{evaluation.bad_groups}, \code{query.unknown_column}, \code{model.removed}, \code{model.no_personal}, \code{model.not_finite}, \code{model.cannot_predict}, \code{model.bad_input}, \code{model.bad_horizon}, \code{data.unreadable}, \code{data.wrong_columns}, \code{data.not_records}, \code{data.unlikely_values}, \code{data.unknown_label}, \code{data.bad_mapping}, \code{evaluation.bad_column}, \code{evaluation.no_records}, \code{evaluation.too_large}.}
  \item{\code{node$model$proposeEvaluation(job, epsilon, delta, dataset = NULL, by = NULL, where = NULL, against = NULL, unit = NULL, rowsPerPerson = NULL, sitesPerPerson = NULL, sites = NULL, maximumRecordsPerSite = NULL)}}{Propose a differentially private evaluation of a finished model on all members' test sets; it is charged, and job.show returns the result.
    \code{job}: text.
    \code{epsilon}: number.
    \code{delta}: number.
    \code{dataset}: text.
    \code{by}: text or named list.
    \code{where}: text.
    \code{against}: text.
    \code{unit}: "record", "person".
    \code{rowsPerPerson}: whole number.
    \code{sitesPerPerson}: whole number.
    \code{sites}: TRUE or FALSE.
    \code{maximumRecordsPerSite}: whole number.
    Roles: admin, data_scientist.
    Errors: \code{model.not_found}, \code{model.clustered}, \code{model.several_fits}, \code{evaluation.not_for_fits}, \code{data.not_found}, \code{data.bad_derivation}, \code{expression.invalid}, \code{expression.too_large}, \code{evaluation.other_records}, \code{evaluation.bad_groups}, \code{query.unknown_column}, \code{evaluation.not_released}, \code{job.invalid}, \code{federation.none}.}
  \item{\code{node$model$proposeValidation(job = NULL, analysis = NULL, coefficients = NULL, scoreColumn = NULL, outcome = NULL, scoreType = NULL, dataset = NULL, file = NULL, exact = NULL, epsilon = NULL, delta = NULL, rowsPerPerson = NULL, sitesPerPerson = NULL, by = NULL, where = NULL, horizons = NULL, thresholds = NULL, weights = NULL, sites = NULL)}}{Propose a study that measures a model, published coefficients or a column of scores at every member that agrees, with or without noise; job.show returns the result as its first analysis.
    \code{job}: text.
    \code{analysis}: whole number or text.
    \code{coefficients}: named list.
    \code{scoreColumn}: text.
    \code{outcome}: text.
    \code{scoreType}: "probability", "points", "number".
    \code{dataset}: text.
    \code{file}: named list.
    \code{exact}: TRUE or FALSE.
    \code{epsilon}: number.
    \code{delta}: number.
    \code{rowsPerPerson}: whole number.
    \code{sitesPerPerson}: whole number.
    \code{by}: text or named list.
    \code{where}: text.
    \code{horizons}: several: number.
    \code{thresholds}: several: number.
    \code{weights}: "persons", "rows".
    \code{sites}: TRUE or FALSE.
    Roles: admin, data_scientist.
    Errors: \code{model.not_found}, \code{model.removed}, \code{model.clustered}, \code{model.several_fits}, \code{model.cannot_predict}, \code{model.bad_horizon}, \code{data.not_found}, \code{data.unreadable}, \code{data.wrong_columns}, \code{data.unknown_label}, \code{data.mapping_needed}, \code{evaluation.not_for_fits}, \code{evaluation.not_released}, \code{evaluation.other_records}, \code{evaluation.unsupported_model}, \code{job.invalid}, \code{federation.none}.}
  \item{\code{node$model$validateExternal(coefficients = NULL, scoreColumn = NULL, outcome = NULL, scoreType = NULL, path = NULL, dataset = NULL, by = NULL, where = NULL, horizons = NULL, thresholds = NULL, weights = NULL, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, accept = NULL)}}{Measure published coefficients or a column of scores on every row of a file or a dataset, as model.validate measures a job's model; the metrics are exact, and nothing is registered or charged.
    \code{coefficients}: named list.
    \code{scoreColumn}: text.
    \code{outcome}: text.
    \code{scoreType}: "probability", "points", "number".
    \code{path}: text.
    \code{dataset}: text.
    \code{by}: text or named list.
    \code{where}: text.
    \code{horizons}: several: number.
    \code{thresholds}: several: number.
    \code{weights}: "persons", "rows".
    \code{sheet}: text.
    \code{decimal}: "point", "comma".
    \code{dateFormat}: text.
    \code{missingValues}: several: any value or any value.
    \code{formats}: named list.
    \code{encoding}: text.
    \code{layout}: several: "row-names", "trailing-separator", "literal-quotes".
    \code{accept}: TRUE or FALSE.
    Roles: admin, privacy_officer.
    Errors: \code{data.not_found}, \code{data.unreadable}, \code{data.wrong_columns}, \code{data.not_records}, \code{data.unlikely_values}, \code{data.unknown_label}, \code{model.bad_input}, \code{evaluation.bad_model}, \code{evaluation.bad_groups}, \code{evaluation.no_records}, \code{evaluation.too_large}.}
}}
\section{mlflow}{
\describe{
  \item{\code{node$mlflow$status()}}{Show which training jobs have been sent to MLflow, and which are being retried or withheld.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{mlflow.not_configured}.}
  \item{\code{node$mlflow$test()}}{Test the MLflow connection: create a run, upload a file, read the registry, and delete the run.
    Roles: admin.
    Errors: \code{mlflow.not_configured}, \code{mlflow.not_permitted}, \code{mlflow.unavailable}, \code{mlflow.refused}, \code{mlflow.bad_answer}, \code{mlflow.deleted_experiment}, \code{mlflow.no_artifact_proxy}, \code{egress.address_refused}, \code{egress.bad_file}, \code{egress.timeout}, \code{egress.unreachable}.}
}}
\section{trainer}{
\describe{
  \item{\code{node$trainer$add(name, folder, start = NULL)}}{Approve the code in a folder as a trainer for this organization.
    \code{name}: text.
    \code{folder}: text.
    \code{start}: named list.
    Roles: admin.
    Errors: \code{trainer.exists}, \code{trainer.unreadable_code}.}
  \item{\code{node$trainer$list()}}{List trainers and whether each has a process attached.
    Roles: admin, data_scientist, privacy_officer, auditor.}
  \item{\code{node$trainer$show(name)}}{Show a trainer and, while its process is attached, the model section for a job file.
    \code{name}: text.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{trainer.not_found}.}
  \item{\code{node$trainer$check(name)}}{Check that an attached trainer clips each record's gradient separately, before any budget is spent.
    \code{name}: text.
    Roles: admin, data_scientist, privacy_officer.
    Errors: \code{trainer.not_found}, \code{trainer.away}, \code{trainer.busy}, \code{trainer.not_clipped}, \code{trainer.other_sum}, \code{trainer.bad_answer}, \code{trainer.failed}, \code{trainer.silent}, \code{trainer.changed}.}
  \item{\code{node$trainer$trial(name)}}{Train one round with a Flower app or a FLARE script outside any job, and discard the update.
    \code{name}: text.
    Roles: admin.
    Errors: \code{trainer.not_found}, \code{trainer.away}, \code{trainer.busy}, \code{trainer.other_trainer}, \code{trainer.bad_answer}, \code{trainer.failed}, \code{trainer.silent}, \code{trainer.changed}, \code{learning.not_finite}.}
  \item{\code{node$trainer$approve(request)}}{Approve a version of the code that came with a job, by the ID that the inbox gives it.
    \code{request}: text.
    Roles: admin, privacy_officer.
    Errors: \code{inbox.not_found}.}
  \item{\code{node$trainer$reject(request)}}{Discard a version of the code that came with a job.
    \code{request}: text.
    Roles: admin, privacy_officer.
    Errors: \code{inbox.not_found}.}
  \item{\code{node$trainer$log(name)}}{Show the latest output of the processes that the node started for a trainer.
    \code{name}: text.
    Roles: admin.
    Errors: \code{trainer.not_found}.}
  \item{\code{node$trainer$grant(name, dataset, url = NULL, expiresInDays = NULL)}}{Issue the credentials with which a trainer attaches from another machine, and revoke its earlier ones.
    \code{name}: text.
    \code{dataset}: text.
    \code{url}: text.
    \code{expiresInDays}: whole number.
    Roles: admin.
    Errors: \code{trainer.not_found}, \code{trainer.cannot_grant}, \code{trainer.other_dataset}.}
  \item{\code{node$trainer$revoke(name)}}{Revoke a trainer's credentials for other machines, if it has any, and detach the process that uses them.
    \code{name}: text.
    Roles: admin.
    Errors: \code{trainer.not_found}.}
  \item{\code{node$trainer$remove(name)}}{Remove a trainer and revoke the approval of its code.
    \code{name}: text.
    Roles: admin.
    Errors: \code{trainer.not_found}.}
}}
\section{opening}{
\describe{
  \item{\code{node$opening$request(description, capsule, again = NULL)}}{Ask the members to decrypt a file, or check that request; returns the file's key once enough members approve.
    \code{description}: text.
    \code{capsule}: named list.
    \code{again}: TRUE or FALSE.
    Roles: admin, data_scientist.
    Errors: \code{keys.none}, \code{seal.unreadable}, \code{seal.other_federation}, \code{seal.other_key}.}
  \item{\code{node$opening$withdraw(request)}}{Withdraw one of this organization's decryption requests.
    \code{request}: text.
    Roles: admin, data_scientist.
    Errors: \code{opening.not_found}.}
  \item{\code{node$opening$list()}}{List this organization's decryption requests, and those that await its approval.
    Roles: admin, data_scientist, privacy_officer, auditor.}
  \item{\code{node$opening$approve(request)}}{Approve a decryption request on behalf of this organization.
    \code{request}: text.
    Roles: admin, privacy_officer.
    Errors: \code{opening.not_found}.}
  \item{\code{node$opening$reject(request, reason = NULL)}}{Reject a decryption request on behalf of this organization.
    \code{request}: text.
    \code{reason}: text.
    Roles: admin, privacy_officer.
    Errors: \code{opening.not_found}.}
  \item{\code{node$opening$log()}}{List the signatures and decryptions that used this organization's key share, newest first.
    Roles: admin, privacy_officer, auditor.}
}}
\section{inbox}{
\describe{
  \item{\code{node$inbox$list()}}{List the jobs, charter changes and decryption requests that await this organization's decision.
    Roles: admin, privacy_officer, auditor.}
  \item{\code{node$inbox$show(request)}}{Show a pending request's purpose, columns, privacy and local cost, and other members' decisions.
    \code{request}: text.
    Roles: admin, privacy_officer, auditor.
    Errors: \code{inbox.not_found}.}
  \item{\code{node$inbox$forecast(request)}}{Forecast the accuracy of a pending training job, without reading records or charging a budget.
    \code{request}: text.
    Roles: admin, privacy_officer.
    Errors: \code{inbox.not_found}.}
}}
\section{approval}{
\describe{
  \item{\code{node$approval$grant(purpose, members, dataset, columns, techniques, until, epsilon = NULL, delta = NULL, exactAnalyses = NULL)}}{Approve a project's jobs in advance, and accept those of them that are waiting.
    \code{purpose}: text.
    \code{members}: several: text.
    \code{dataset}: text.
    \code{columns}: "all" or several: text.
    \code{techniques}: several: text.
    \code{until}: text.
    \code{epsilon}: number.
    \code{delta}: number.
    \code{exactAnalyses}: whole number.
    Roles: admin, privacy_officer.
    Errors: \code{approval.invalid}, \code{data.not_found}, \code{federation.not_member}, \code{federation.ambiguous_member}.}
  \item{\code{node$approval$list()}}{List standing approvals, with what each has used and has left.
    Roles: admin, privacy_officer, auditor.}
  \item{\code{node$approval$show(approval)}}{Show a standing approval and the jobs that were accepted under it.
    \code{approval}: text.
    Roles: admin, privacy_officer, auditor.
    Errors: \code{approval.not_found}.}
  \item{\code{node$approval$revoke(approval)}}{Revoke a standing approval, and withdraw from its unfinished jobs.
    \code{approval}: text.
    Roles: admin, privacy_officer.
    Errors: \code{approval.not_found}.}
  \item{\code{node$approval$choices(job = NULL)}}{List the choices for a standing approval, and draft an approval that covers jobs like a given one.
    \code{job}: text.
    Roles: admin, privacy_officer.
    Errors: \code{approval.invalid}, \code{job.not_found}, \code{data.not_found}, \code{federation.not_member}.}
}}
\section{query}{
\describe{
  \item{\code{node$query$ask(dataset, query, where = NULL, derive = NULL)}}{Run a differentially private query on a local dataset, and charge its budget.
    \code{dataset}: text.
    \code{query}: named list.
    \code{where}: text.
    \code{derive}: named list or several: named list.
    Roles: admin, data_scientist.
    Errors: \code{data.not_found}, \code{query.invalid}, \code{query.unknown_column}, \code{query.not_numeric}, \code{query.not_categorical}, \code{query.delta_too_small}, \code{data.bad_derivation}, \code{expression.invalid}, \code{expression.too_large}, \code{policy.epsilon}, \code{policy.many_records}, \code{budget.exceeded}, \code{budget.unit}, \code{policy.unit}.}
  \item{\code{node$query$release(dataset, release, where = NULL, derive = NULL)}}{Answer several queries on a local dataset with the exponential mechanism, dividing one epsilon among them.
    \code{dataset}: text.
    \code{release}: named list.
    \code{where}: text.
    \code{derive}: named list or several: named list.
    Roles: admin, data_scientist.
    Errors: \code{data.not_found}, \code{query.invalid}, \code{query.unknown_column}, \code{query.not_numeric}, \code{query.not_categorical}, \code{query.bad_domain}, \code{data.bad_derivation}, \code{expression.invalid}, \code{expression.too_large}, \code{policy.epsilon}, \code{budget.exceeded}, \code{budget.unit}, \code{policy.unit}.}
}}
\section{train}{
\describe{
  \item{\code{node$train$plan(data, epsilon = NULL, label = NULL, federation = NULL, delta = NULL, model = NULL, hidden = NULL, format = NULL, where = NULL, derive = NULL, features = NULL, rounds = NULL, rowsPerPerson = NULL, sitesPerPerson = NULL, waitFor = NULL, name = NULL, exact = NULL, time = NULL, event = NULL, horizons = NULL, leaveSitesOut = NULL, expectedRecords = NULL)}}{Choose the default model and training settings for a registered dataset, and return the reasons, cost and hash; nothing is proposed or spent.
    \code{data}: text.
    \code{epsilon}: number.
    \code{label}: text.
    \code{federation}: TRUE or FALSE.
    \code{delta}: number.
    \code{model}: "additive", "linear_regression", "logistic_regression", "softmax_regression", "multilayer_perceptron", "explainable_boosting", "boosted_trees".
    \code{hidden}: number.
    \code{format}: "onnx", "tfjs", "safetensors", "xgboost".
    \code{where}: several: text.
    \code{derive}: several: text.
    \code{features}: several: text.
    \code{rounds}: whole number.
    \code{rowsPerPerson}: whole number.
    \code{sitesPerPerson}: whole number.
    \code{waitFor}: text or several: text.
    \code{name}: text.
    \code{exact}: TRUE or FALSE.
    \code{time}: text.
    \code{event}: text.
    \code{horizons}: several: number.
    \code{leaveSitesOut}: TRUE or FALSE.
    \code{expectedRecords}: whole number.
    Roles: admin, data_scientist.
    Errors: \code{data.not_found}, \code{data.bad_derivation}, \code{federation.none}, \code{job.invalid}, \code{policy.epsilon}, \code{policy.delta}, \code{budget.exceeded}, \code{train.epsilon_too_small}.}
  \item{\code{node$train$start(data = NULL, file = NULL, epsilon = NULL, label = NULL, federation = NULL, delta = NULL, model = NULL, hidden = NULL, format = NULL, where = NULL, derive = NULL, features = NULL, rounds = NULL, rowsPerPerson = NULL, sitesPerPerson = NULL, waitFor = NULL, stepwise = NULL, exact = NULL, time = NULL, event = NULL, horizons = NULL, name = NULL, again = NULL, acceptMapping = NULL, answers = NULL, strict = NULL, leaveSitesOut = NULL, expectedRecords = NULL)}}{Start training with default settings on a registered dataset, or on a file, which is measured and registered first.
    \code{data}: text.
    \code{file}: named list.
    \code{epsilon}: number.
    \code{label}: text.
    \code{federation}: TRUE or FALSE.
    \code{delta}: number.
    \code{model}: "additive", "linear_regression", "logistic_regression", "softmax_regression", "multilayer_perceptron", "explainable_boosting", "boosted_trees".
    \code{hidden}: number.
    \code{format}: "onnx", "tfjs", "safetensors", "xgboost".
    \code{where}: several: text.
    \code{derive}: several: text.
    \code{features}: several: text.
    \code{rounds}: whole number.
    \code{rowsPerPerson}: whole number.
    \code{sitesPerPerson}: whole number.
    \code{waitFor}: text or several: text.
    \code{stepwise}: TRUE or FALSE.
    \code{exact}: TRUE or FALSE.
    \code{time}: text.
    \code{event}: text.
    \code{horizons}: several: number.
    \code{name}: text.
    \code{again}: text.
    \code{acceptMapping}: TRUE or FALSE.
    \code{answers}: named list.
    \code{strict}: TRUE or FALSE.
    \code{leaveSitesOut}: TRUE or FALSE.
    \code{expectedRecords}: whole number.
    Roles: admin, data_scientist.
    Errors: \code{data.not_found}, \code{data.bad_derivation}, \code{federation.none}, \code{job.invalid}, \code{policy.epsilon}, \code{policy.delta}, \code{budget.exceeded}, \code{train.epsilon_too_small}, \code{data.unreadable}, \code{data.no_header}, \code{train.no_column}, \code{train.bad_declaration}, \code{train.too_few_records}, \code{train.busy}.}
  \item{\code{node$train$choices(name)}}{Show the settings with which train.start repeats an earlier training.
    \code{name}: text.
    Roles: admin.
    Errors: \code{train.not_found}.}
  \item{\code{node$train$continue(run, answer)}}{Answer the question at which stepwise training on a file has paused, and continue to the next step.
    \code{run}: text.
    \code{answer}: "yes", "no", "cancel".
    Roles: admin.
    Errors: \code{data.not_found}, \code{data.bad_derivation}, \code{federation.none}, \code{job.invalid}, \code{policy.epsilon}, \code{policy.delta}, \code{budget.exceeded}, \code{train.epsilon_too_small}, \code{data.unreadable}, \code{data.no_header}, \code{train.no_column}, \code{train.bad_declaration}, \code{train.too_few_records}, \code{train.not_found}, \code{train.cancelled}.}
  \item{\code{node$train$open(dataset, file = NULL, delta = NULL)}}{Find or open the budget account of a file's records, without registering a dataset or a schema.
    \code{dataset}: text.
    \code{file}: named list.
    \code{delta}: number.
    Roles: admin.
    Errors: \code{data.exists}, \code{data.not_found}, \code{data.changed}, \code{data.unreadable}, \code{data.missing_person}, \code{data.needs_stream}.}
  \item{\code{node$train$check(dataset, spec, stream = NULL, measurement = NULL, queryEpsilon = NULL, medianEpsilon = NULL)}}{Check a single-organization job, and the releases before it, against the policy and budget; nothing is spent.
    \code{dataset}: text.
    \code{spec}: named list.
    \code{stream}: TRUE or FALSE.
    \code{measurement}: named list.
    \code{queryEpsilon}: number.
    \code{medianEpsilon}: number.
    Roles: admin.
    Errors: \code{data.not_found}, \code{job.invalid}, \code{policy.epsilon}, \code{policy.delta}, \code{policy.memory}, \code{budget.exceeded}, \code{budget.unit}, \code{policy.unit}.}
  \item{\code{node$train$charge(dataset, measurement)}}{Charge the measurement of a file's schema to the budget of its records.
    \code{dataset}: text.
    \code{measurement}: named list.
    Roles: admin.
    Errors: \code{data.not_found}, \code{data.changed}, \code{budget.exceeded}, \code{budget.unit}, \code{policy.unit}.}
  \item{\code{node$train$outline(path, label, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, person = NULL, model = NULL, headerLine = NULL, bounds = NULL, categories = NULL, ignore = NULL, features = NULL)}}{List the columns of a file for train.propose, from its header and the declarations; nothing is measured or spent.
    \code{path}: text.
    \code{label}: text.
    \code{sheet}: text.
    \code{decimal}: "point", "comma".
    \code{dateFormat}: text.
    \code{missingValues}: several: any value or any value.
    \code{formats}: named list.
    \code{encoding}: text.
    \code{layout}: several: "row-names", "trailing-separator", "literal-quotes".
    \code{person}: text or false.
    \code{model}: "additive", "linear_regression", "logistic_regression", "softmax_regression", "multilayer_perceptron", "explainable_boosting", "boosted_trees".
    \code{headerLine}: whole number.
    \code{bounds}: several: text.
    \code{categories}: several: text.
    \code{ignore}: several: text.
    \code{features}: several: text.
    Roles: admin.
    Errors: \code{data.unreadable}, \code{data.no_header}, \code{data.missing_person}, \code{train.no_column}, \code{train.no_features}, \code{train.bad_declaration}.}
  \item{\code{node$train$propose(path, label, epsilon, schema, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, stream = NULL, statement = NULL, delta = NULL, model = NULL, hidden = NULL, rounds = NULL, format = NULL, rowsPerPerson = NULL, sitesPerPerson = NULL, event = NULL, name = NULL, waitFor = NULL, accept = NULL)}}{Measure a file with noise, and propose that the members measure theirs and train on them, within one epsilon and one approval.
    \code{path}: text.
    \code{label}: text.
    \code{epsilon}: number.
    \code{schema}: named list.
    \code{sheet}: text.
    \code{decimal}: "point", "comma".
    \code{dateFormat}: text.
    \code{missingValues}: several: any value or any value.
    \code{formats}: named list.
    \code{encoding}: text.
    \code{layout}: several: "row-names", "trailing-separator", "literal-quotes".
    \code{stream}: TRUE or FALSE.
    \code{statement}: named list.
    \code{delta}: number.
    \code{model}: "additive", "linear_regression", "logistic_regression", "softmax_regression", "multilayer_perceptron", "explainable_boosting", "boosted_trees".
    \code{hidden}: whole number.
    \code{rounds}: whole number.
    \code{format}: "onnx", "tfjs", "safetensors", "xgboost".
    \code{rowsPerPerson}: whole number.
    \code{sitesPerPerson}: whole number.
    \code{event}: text.
    \code{name}: text.
    \code{waitFor}: text or several: text.
    \code{accept}: TRUE or FALSE.
    Roles: admin.
    Errors: \code{federation.not_member}, \code{data.unreadable}, \code{data.not_records}, \code{data.unlikely_values}, \code{job.invalid}, \code{job.upgrade_needed}, \code{train.too_few_records}, \code{budget.exceeded}, \code{budget.unit}.}
  \item{\code{node$train$progress(job)}}{Show the local progress of a proposal from train.start or train.propose, and how this organization's file differs from the others.
    \code{job}: text.
    Roles: admin, privacy_officer.
    Errors: \code{job.not_found}.}
}}
\section{budget}{
\describe{
  \item{\code{node$budget$show(dataset = NULL, chargesBefore = NULL)}}{Show the limits, spending and charges of one account, or the budgets of all datasets.
    \code{dataset}: text.
    \code{chargesBefore}: whole number.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{budget.not_found}.}
  \item{\code{node$budget$tree()}}{List all accounts, parents before their children.
    Roles: admin, data_scientist, privacy_officer, auditor.}
  \item{\code{node$budget$set(dataset, epsilon, delta = NULL)}}{Set an account's limits on epsilon and delta.
    \code{dataset}: text.
    \code{epsilon}: number.
    \code{delta}: number.
    Roles: admin, privacy_officer.
    Errors: \code{budget.not_found}, \code{budget.below_spent}, \code{budget.delegated}, \code{budget.too_large}.}
  \item{\code{node$budget$open(account, kind, epsilon, delta, parent = NULL, composition = NULL, children = NULL, expiresAt = NULL, renewEveryDays = NULL)}}{Open an account for a federation share, organization, unit, dataset or job.
    \code{account}: text.
    \code{kind}: "federation", "organization", "unit", "dataset", "job".
    \code{epsilon}: number.
    \code{delta}: number.
    \code{parent}: text.
    \code{composition}: "adaptive", "planned".
    \code{children}: "sequential", "disjoint".
    \code{expiresAt}: text.
    \code{renewEveryDays}: whole number.
    Roles: admin, privacy_officer.
    Errors: \code{budget.account_exists}, \code{budget.bad_place}, \code{budget.not_found}, \code{budget.too_large}.}
  \item{\code{node$budget$place(account, parent)}}{Move an account and its spending under another account.
    \code{account}: text.
    \code{parent}: text.
    Roles: admin, privacy_officer.
    Errors: \code{budget.bad_place}, \code{budget.in_use}, \code{budget.not_found}.}
  \item{\code{node$budget$delegate(account, epsilon, delta = NULL)}}{Reserve part of the parent's limits for an account, and make that the account's limits.
    \code{account}: text.
    \code{epsilon}: number.
    \code{delta}: number.
    Roles: admin, privacy_officer.
    Errors: \code{budget.exceeded}, \code{budget.in_use}, \code{budget.below_spent}, \code{budget.bad_place}, \code{budget.not_found}, \code{budget.too_large}.}
  \item{\code{node$budget$transfer(from, to, epsilon, delta = NULL)}}{Transfer part of an account's limits to a sibling.
    \code{from}: text.
    \code{to}: text.
    \code{epsilon}: number.
    \code{delta}: number.
    Roles: admin, privacy_officer.
    Errors: \code{budget.bad_transfer}, \code{budget.below_spent}, \code{budget.not_found}, \code{budget.too_large}.}
  \item{\code{node$budget$freeze(account, reason = NULL)}}{Block all charges to an account and its descendants.
    \code{account}: text.
    \code{reason}: text.
    Roles: admin, privacy_officer.
    Errors: \code{budget.not_found}.}
  \item{\code{node$budget$unfreeze(account, force = NULL)}}{Allow charges to a frozen account again.
    \code{account}: text.
    \code{force}: TRUE or FALSE.
    Roles: admin, privacy_officer.
    Errors: \code{budget.not_found}, \code{budget.reports_missing}.}
  \item{\code{node$budget$missed()}}{After a restore, show who has reported the jobs since the backup, and what was charged for them.
    Roles: admin, privacy_officer, auditor.}
  \item{\code{node$budget$attribute(missed, to = NULL, gone = NULL, token = NULL)}}{After a restore, attribute jobs that ran since the backup to the dataset that they read, or to the access token that submitted one.
    \code{missed}: text.
    \code{to}: text.
    \code{gone}: TRUE or FALSE.
    \code{token}: text.
    Roles: admin, privacy_officer.
    Errors: \code{budget.not_found}, \code{budget.analyst_not_found}.}
  \item{\code{node$budget$expire(account, expiresAt)}}{Set the time after which an account cannot be charged.
    \code{account}: text.
    \code{expiresAt}: text.
    Roles: admin, privacy_officer.
    Errors: \code{budget.not_found}.}
  \item{\code{node$budget$renew(account)}}{Start a new period for an account; spending resets against its limits, but its lifetime total continues.
    \code{account}: text.
    Roles: admin, privacy_officer.
    Errors: \code{budget.bad_place}, \code{budget.exceeded}, \code{budget.not_found}.}
  \item{\code{node$budget$limit(account, analyst, epsilon = NULL)}}{Set or remove a limit on one analyst's spending from an account.
    \code{account}: text.
    \code{analyst}: text.
    \code{epsilon}: number.
    Roles: admin, privacy_officer.
    Errors: \code{budget.not_found}.}
  \item{\code{node$budget$report(account = NULL, job = NULL, mechanism = NULL, since = NULL, until = NULL, latestJobs = NULL)}}{Total the charges of a period by dataset, job, mechanism and data partition.
    \code{account}: text.
    \code{job}: text.
    \code{mechanism}: text.
    \code{since}: text.
    \code{until}: text.
    \code{latestJobs}: whole number.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{budget.not_found}.}
  \item{\code{node$budget$state(account, ceiling = NULL, show = NULL, delivery = NULL)}}{Get signed commitments to a dataset's budget, with the inputs for a proof that it is within its limit.
    \code{account}: text.
    \code{ceiling}: number.
    \code{show}: several: text.
    \code{delivery}: whole number.
    Roles: admin, privacy_officer.
    Errors: \code{budget.not_found}, \code{budget.unprovable}.}
  \item{\code{node$budget$clock()}}{Show the time that budget renewals use, and whether the clock has jumped.
    Roles: admin, data_scientist, privacy_officer, auditor.}
  \item{\code{node$budget$confirmClock()}}{Confirm that the node's clock is correct after a jump.
    Roles: admin, privacy_officer.}
  \item{\code{node$budget$audit()}}{Replay the whole journal and compare the charges with the executed mechanisms.
    Roles: admin, privacy_officer, auditor.}
}}
\section{audit}{
\describe{
  \item{\code{node$audit$entries(from = NULL, to = NULL, limit = NULL, types = NULL, job = NULL, dataset = NULL, actor = NULL, since = NULL, until = NULL, waitSeconds = NULL)}}{List the newest matching audit log entries, or those from a given index; pass `next` to continue.
    \code{from}: whole number.
    \code{to}: whole number.
    \code{limit}: whole number.
    \code{types}: several: text.
    \code{job}: text.
    \code{dataset}: text.
    \code{actor}: text.
    \code{since}: text.
    \code{until}: text.
    \code{waitSeconds}: whole number.
    Roles: admin, privacy_officer, auditor.}
  \item{\code{node$audit$show(index)}}{Show one audit log entry with its Merkle leaf hash.
    \code{index}: whole number.
    Roles: admin, privacy_officer, auditor.
    Errors: \code{audit.not_found}.}
  \item{\code{node$audit$checkpoint(member = NULL)}}{Get a cosigned checkpoint of this node's log, or the latest checkpoint that it witnessed for a member.
    \code{member}: text.
    Roles: admin, privacy_officer, auditor.
    Errors: \code{audit.log_not_found}, \code{audit.ambiguous}.}
  \item{\code{node$audit$policy(member = NULL)}}{Get the public keys of a log and its witnesses, and the required number of cosignatures.
    \code{member}: text.
    Roles: admin, privacy_officer, auditor.
    Errors: \code{audit.log_not_found}, \code{audit.ambiguous}, \code{audit.not_ready}.}
  \item{\code{node$audit$witnesses()}}{Show how much of each member's log is cosigned, and any alarms with their evidence.
    Roles: admin, privacy_officer, auditor.}
  \item{\code{node$audit$export(from = NULL, to = NULL, knownSizes = NULL)}}{Get the header of an audit bundle for offline verification; append the lines from `audit.leaves`.
    \code{from}: whole number.
    \code{to}: whole number.
    \code{knownSizes}: several: whole number.
    Roles: admin, privacy_officer, auditor.
    Errors: \code{audit.not_found}, \code{audit.unsigned}.}
  \item{\code{node$audit$leaves(from, to)}}{Get entries exactly as they were hashed, one per line, about 4 MiB per call.
    \code{from}: whole number.
    \code{to}: whole number.
    Roles: admin, privacy_officer, auditor.
    Errors: \code{audit.not_found}.}
  \item{\code{node$audit$prove(index)}}{Get an inclusion proof for one entry, without revealing the others.
    \code{index}: whole number.
    Roles: admin, privacy_officer, auditor.
    Errors: \code{audit.not_found}, \code{audit.unsigned}.}
  \item{\code{node$audit$verify()}}{Rehash the stored log and compare it with every checkpoint.
    Roles: admin, privacy_officer, auditor.}
  \item{\code{node$audit$checks()}}{Show whether each of the node's automatic checks can run, and how far a running one has read.
    Roles: admin, privacy_officer, auditor.}
}}
\section{privacy}{
\describe{
  \item{\code{node$privacy$plan(epsilon, delta, phases, sitesPerPerson = NULL, strategy = NULL, ratio = NULL)}}{Allocate epsilon and delta across phases or rounds, and report the composed total.
    \code{epsilon}: number.
    \code{delta}: number.
    \code{phases}: several: named list.
    \code{sitesPerPerson}: whole number.
    \code{strategy}: "uniform", "increasing", "decreasing", "geometric", "sensitivity_proportional", "optimal".
    \code{ratio}: number.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{privacy.bad_plan}, \code{privacy.unreachable_target}.}
  \item{\code{node$privacy$cost(dataset, samplingProbability, noiseMultiplier, rounds, sitesPerPerson = NULL)}}{Estimate what training rounds would cost a dataset's budget, and how many still fit; nothing is charged.
    \code{dataset}: text.
    \code{samplingProbability}: number.
    \code{noiseMultiplier}: number.
    \code{rounds}: whole number.
    \code{sitesPerPerson}: whole number.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{data.not_found}.}
  \item{\code{node$privacy$forecast(dataset, windowDays = NULL)}}{Forecast when a dataset's budget will run out at the recent rate of charges.
    \code{dataset}: text.
    \code{windowDays}: number.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{data.not_found}.}
  \item{\code{node$privacy$exhaustion(windowDays = NULL)}}{Forecast when each dataset will reach its own limit or that of a parent account.
    \code{windowDays}: number.
    Roles: admin, data_scientist, privacy_officer, auditor.}
  \item{\code{node$privacy$optimize(epsilon, delta, records, parameters, sitesPerPerson = NULL, utilityLimit = NULL, clipping = NULL, largestWork = NULL, samplingProbabilities = NULL, rounds = NULL, frontier = NULL)}}{Find the sampling rate, rounds and noise that preserve the most signal within a privacy target, and the margin to a utility limit.
    \code{epsilon}: number.
    \code{delta}: number.
    \code{records}: whole number.
    \code{parameters}: whole number.
    \code{sitesPerPerson}: whole number.
    \code{utilityLimit}: number.
    \code{clipping}: several: named list.
    \code{largestWork}: number.
    \code{samplingProbabilities}: several: number.
    \code{rounds}: several: whole number.
    \code{frontier}: several: number.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{privacy.bad_plan}, \code{privacy.unreachable_target}.}
  \item{\code{node$privacy$audit(dataset, spec, attacker = NULL, canaries = NULL, rounds = NULL, participants = NULL, corruption = NULL, significance = NULL)}}{Test a job's privacy claim by training with canaries on this node's records; no data leaves the node, and a violation is returned as a result, not as an error.
    \code{dataset}: text.
    \code{spec}: named list.
    \code{attacker}: "sums", "model".
    \code{canaries}: whole number.
    \code{rounds}: whole number.
    \code{participants}: whole number.
    \code{corruption}: whole number.
    \code{significance}: number.
    Roles: admin, privacy_officer.
    Errors: \code{data.not_found}, \code{job.invalid}, \code{audit.nothing_claimed}, \code{audit.unsupported}.}
}}
\section{compliance}{
\describe{
  \item{\code{node$compliance$status(job = NULL, account = NULL, federation = NULL, from = NULL, to = NULL, laws = NULL, observe = NULL)}}{Show the state of each control, with its checks, evidence and attestations.
    \code{job}: text.
    \code{account}: text.
    \code{federation}: text.
    \code{from}: text.
    \code{to}: text.
    \code{laws}: several: "gdpr", "hipaa", "ccpa".
    \code{observe}: TRUE or FALSE.
    Roles: admin, privacy_officer, auditor.
    Errors: \code{compliance.scope_not_found}, \code{compliance.bad_period}.}
  \item{\code{node$compliance$attest(attestation, role, documentSha256, reference = NULL, expiresAt = NULL)}}{File an attestation for a control in a named role, with a document hash and an expiry.
    \code{attestation}: text.
    \code{role}: text.
    \code{documentSha256}: text.
    \code{reference}: text.
    \code{expiresAt}: text.
    Roles: admin, privacy_officer.
    Errors: \code{compliance.attestation_not_found}, \code{compliance.wrong_role}, \code{compliance.bad_expiry}.}
  \item{\code{node$compliance$withdraw(attestation)}}{Withdraw an attestation.
    \code{attestation}: text.
    Roles: admin, privacy_officer.
    Errors: \code{compliance.attestation_not_found}.}
  \item{\code{node$compliance$profile(name, country, roles, contact)}}{Declare the organization's name, country, legal roles and contact.
    \code{name}: text.
    \code{country}: text.
    \code{roles}: several: "controller", "joint_controller", "processor", "covered_entity", "business_associate", "business", "service_provider".
    \code{contact}: text.
    Roles: admin, privacy_officer.}
  \item{\code{node$compliance$applicability(subject, excludedBecause = NULL)}}{Declare a law or conditional control not applicable; omit the reason to make it applicable again.
    \code{subject}: text.
    \code{excludedBecause}: text.
    Roles: admin, privacy_officer.
    Errors: \code{compliance.control_not_found}, \code{compliance.always_applies}.}
  \item{\code{node$compliance$agreement(member, documentSha256, country, validFrom, expiresAt, reference = NULL, transferInstrument = NULL)}}{Record a contract with another member by its hash and term.
    \code{member}: text.
    \code{documentSha256}: text.
    \code{country}: text.
    \code{validFrom}: text.
    \code{expiresAt}: text.
    \code{reference}: text.
    \code{transferInstrument}: text.
    Roles: admin, privacy_officer.
    Errors: \code{compliance.member_not_found}, \code{compliance.bad_expiry}.}
  \item{\code{node$compliance$review(through, documentSha256, reference = NULL)}}{Mark alarms, crashes and bursts of failed calls as reviewed, up to an audit log entry.
    \code{through}: whole number.
    \code{documentSha256}: text.
    \code{reference}: text.
    Roles: admin, privacy_officer.
    Errors: \code{audit.not_found}.}
  \item{\code{node$compliance$records(kind, job = NULL, after = NULL, limit = NULL)}}{Get a page of stored records of jobs, budgets, executions, participants, sessions or compliance.
    \code{kind}: "jobs", "budgets", "executions", "participants", "sessions", "compliance".
    \code{job}: text.
    \code{after}: text.
    \code{limit}: whole number.
    Roles: admin, privacy_officer, auditor.}
  \item{\code{node$compliance$report(job = NULL, account = NULL, federation = NULL, from = NULL, to = NULL, laws = NULL, format = NULL, table = NULL, logSize = NULL)}}{Generate a report of controls and registers as HTML, PDF, JSON, OSCAL, DPV or CSV.
    \code{job}: text.
    \code{account}: text.
    \code{federation}: text.
    \code{from}: text.
    \code{to}: text.
    \code{laws}: several: "gdpr", "hipaa", "ccpa".
    \code{format}: "html", "pdf", "json", "oscal", "dpv", "csv".
    \code{table}: "controls", "processing", "impact", "jobs", "disclosures", "exports", "requests", "erasures".
    \code{logSize}: whole number.
    Roles: admin, privacy_officer, auditor.
    Errors: \code{compliance.scope_not_found}, \code{compliance.bad_period}, \code{compliance.empty_period}, \code{compliance.entries_not_found}, \code{compliance.report_too_large}.}
}}
\section{processing}{
\describe{
  \item{\code{node$processing$state(dataset, statement)}}{Record a dataset's purpose, legal basis, categories or retention; omitted fields keep their values.
    \code{dataset}: text.
    \code{statement}: named list.
    Roles: admin, privacy_officer.
    Errors: \code{data.not_found}.}
  \item{\code{node$processing$show(dataset)}}{Show a dataset's processing statement.
    \code{dataset}: text.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{data.not_found}.}
}}
\section{request}{
\describe{
  \item{\code{node$request$open(law, right, receivedOn = NULL, dataset = NULL)}}{Record a data subject request; returns a random reference and the deadline.
    \code{law}: "gdpr", "hipaa", "ccpa".
    \code{right}: "access", "correction", "erasure", "restriction", "portability", "objection", "opt_out", "accounting".
    \code{receivedOn}: text.
    \code{dataset}: text.
    Roles: admin, privacy_officer.
    Errors: \code{compliance.unknown_right}, \code{compliance.future_request}, \code{data.not_found}.}
  \item{\code{node$request$extend(reference)}}{Extend a request's deadline, once and by as much as its law allows.
    \code{reference}: text.
    Roles: admin, privacy_officer.
    Errors: \code{compliance.request_not_found}, \code{compliance.already_closed}, \code{compliance.not_extendable}.}
  \item{\code{node$request$close(reference, outcome)}}{Record that a request has been answered.
    \code{reference}: text.
    \code{outcome}: "fulfilled", "partly_fulfilled", "denied", "no_records", "withdrawn".
    Roles: admin, privacy_officer.
    Errors: \code{compliance.request_not_found}, \code{compliance.already_closed}.}
  \item{\code{node$request$list()}}{List data subject requests, earliest deadline first.
    Roles: admin, privacy_officer, auditor.}
}}
\section{erasure}{
\describe{
  \item{\code{node$erasure$list(dataset)}}{List the jobs whose models or results depend on a dataset, including through their starting models.
    \code{dataset}: text.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{data.not_found}.}
  \item{\code{node$erasure$show(dataset)}}{Show what erasing a dataset would withdraw and stop, and which jobs remain to be retrained.
    \code{dataset}: text.
    Roles: admin, privacy_officer, auditor.
    Errors: \code{data.not_found}.}
  \item{\code{node$erasure$order(dataset, reference = NULL, shared = NULL)}}{Withdraw a dataset: unregister it, stop its jobs, and mark dependent models and results for retraining.
    \code{dataset}: text.
    \code{reference}: text.
    \code{shared}: TRUE or FALSE.
    Roles: admin, privacy_officer.
    Errors: \code{data.not_found}, \code{compliance.shared_budget}, \code{compliance.copy_remains}, \code{compliance.request_not_found}, \code{compliance.already_closed}.}
  \item{\code{node$erasure$retrain(job, start = NULL)}}{Propose a job again without the withdrawn records; `start` is a model hash or `random`.
    \code{job}: text.
    \code{start}: text or "random".
    Roles: admin, data_scientist, privacy_officer.
    Errors: \code{job.not_found}, \code{compliance.not_affected}, \code{compliance.already_retrained}, \code{compliance.same_records}, \code{compliance.affected_start}, \code{compliance.cannot_retrain}, \code{policy.second_person}.}
}}
\section{alert}{
\describe{
  \item{\code{node$alert$list(resolved = NULL)}}{List alerts, and each route's pending notifications.
    \code{resolved}: TRUE or FALSE.
    Roles: admin, privacy_officer, auditor.}
  \item{\code{node$alert$resolve(id)}}{Resolve an alert about an event that has been handled.
    \code{id}: text.
    Roles: admin, privacy_officer.
    Errors: \code{alert.not_found}, \code{alert.still_holds}.}
  \item{\code{node$alert$test(route = NULL)}}{Send a test alert and record the outcome in the audit log.
    \code{route}: text.
    Roles: admin, privacy_officer.
    Errors: \code{alert.route_not_found}.}
  \item{\code{node$alert$retry(route = NULL)}}{Retry pending and undeliverable notifications now.
    \code{route}: text.
    Roles: admin, privacy_officer.
    Errors: \code{alert.route_not_found}.}
}}
\section{tuning}{
\describe{
  \item{\code{node$tuning$start(spec, tuning)}}{Tune a job's hyperparameters on a local dataset with a secret number of trials; the full cost is charged before the first trial.
    \code{spec}: named list.
    \code{tuning}: named list.
    Roles: admin, data_scientist.
    Errors: \code{job.invalid}, \code{tuning.unsupported}, \code{tuning.unreachable_target}, \code{data.not_found}, \code{budget.exceeded}, \code{budget.unit}, \code{policy.unit}.}
  \item{\code{node$tuning$show(tuning)}}{Show the state of a tuning run and the settings that it chose.
    \code{tuning}: text.
    Roles: admin, data_scientist.
    Errors: \code{tuning.not_found}.}
}}
\section{upload}{
\describe{
  \item{\code{node$upload$validate(job, file, analysis = NULL, horizons = NULL, mapping = NULL, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, by = NULL, where = NULL, thresholds = NULL, weights = NULL, against = NULL, againstColumn = NULL, accept = NULL, report = NULL)}}{Measure a model as model.validate does, on a labeled file that the caller sends; only an admin learns whether it overlaps the training data.
    \code{job}: text.
    \code{file}: named list.
    \code{analysis}: whole number or text.
    \code{horizons}: several: number.
    \code{mapping}: named list.
    \code{sheet}: text.
    \code{decimal}: "point", "comma".
    \code{dateFormat}: text.
    \code{missingValues}: several: any value or any value.
    \code{formats}: named list.
    \code{encoding}: text.
    \code{layout}: several: "row-names", "trailing-separator", "literal-quotes".
    \code{by}: text or named list.
    \code{where}: text.
    \code{thresholds}: several: number.
    \code{weights}: "persons", "rows".
    \code{against}: text.
    \code{againstColumn}: text.
    \code{accept}: TRUE or FALSE.
    \code{report}: "html", "pdf", "docx", "csv".
    Roles: admin, data_scientist.
    Errors: \code{upload.too_large}, \code{upload.busy}, \code{upload.needs_images}, \code{model.not_found}, \code{model.removed}, \code{model.clustered}, \code{model.several_fits}, \code{model.cannot_predict}, \code{model.not_finite}, \code{model.bad_input}, \code{model.bad_horizon}, \code{data.wrong_columns}, \code{data.not_records}, \code{data.unlikely_values}, \code{data.bad_mapping}, \code{data.unknown_label}, \code{evaluation.no_records}, \code{evaluation.bad_groups}.}
  \item{\code{node$upload$predict(job, file, analysis = NULL, horizons = NULL, mapping = NULL, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, threshold = NULL, accept = NULL)}}{Predict every row of a file that the caller sends, and return the predictions as CSV.
    \code{job}: text.
    \code{file}: named list.
    \code{analysis}: whole number or text.
    \code{horizons}: several: number.
    \code{mapping}: named list.
    \code{sheet}: text.
    \code{decimal}: "point", "comma".
    \code{dateFormat}: text.
    \code{missingValues}: several: any value or any value.
    \code{formats}: named list.
    \code{encoding}: text.
    \code{layout}: several: "row-names", "trailing-separator", "literal-quotes".
    \code{threshold}: number.
    \code{accept}: TRUE or FALSE.
    Roles: admin, data_scientist.
    Errors: \code{upload.too_large}, \code{upload.busy}, \code{upload.needs_images}, \code{model.not_found}, \code{model.removed}, \code{model.clustered}, \code{model.several_fits}, \code{model.cannot_predict}, \code{model.not_finite}, \code{model.bad_input}, \code{model.bad_horizon}, \code{data.wrong_columns}, \code{data.not_records}, \code{data.unlikely_values}, \code{data.bad_mapping}, \code{model.bad_threshold}, \code{usage.invalid_file}, \code{usage.file_too_large}.}
}}
\section{token}{
\describe{
  \item{\code{node$token$create(name, role, expiresInDays = NULL)}}{Create an access token; its secret is returned once and is not stored.
    \code{name}: text.
    \code{role}: "admin", "data_scientist", "privacy_officer", "auditor".
    \code{expiresInDays}: whole number.
    Roles: admin.
    Errors: \code{token.exists}, \code{token.too_many}.}
  \item{\code{node$token$list()}}{List access tokens with role, expiry and revocation.
    Roles: admin, auditor.}
  \item{\code{node$token$rotate(token)}}{Replace a token with a new one of the same name, role and lifetime, and revoke the old one; the data directory's token is written to its file.
    \code{token}: text.
    Roles: admin.
    Errors: \code{token.not_found}, \code{token.exists}, \code{token.too_many}.}
  \item{\code{node$token$revoke(id)}}{Revoke an access token by ID, and close its event streams.
    \code{id}: text.
    Roles: admin.
    Errors: \code{token.not_found}.}
}}
\section{dashboard}{
\describe{
  \item{\code{node$dashboard$link(role = NULL, origin = NULL)}}{Create a single-use dashboard sign-in link that expires in five minutes.
    \code{role}: "admin", "data_scientist", "privacy_officer", "auditor".
    \code{origin}: text.
    Roles: admin, data_scientist, privacy_officer, auditor.
    Errors: \code{dashboard.disabled}, \code{dashboard.unavailable}, \code{rpc.port_taken}.}
}}
\section{session}{
\describe{
  \item{\code{node$session$list()}}{List open dashboard sessions.
    Roles: admin, auditor.}
  \item{\code{node$session$revoke(id)}}{End a dashboard session by its ID, or all sessions of a token name or a person's ID.
    \code{id}: text.
    Roles: admin.
    Errors: \code{dashboard.session_not_found}.}
}}
\seealso{\code{\link{althing_connect}}, \code{\link{althing_events}}, \code{\link{althing_follow}}}
