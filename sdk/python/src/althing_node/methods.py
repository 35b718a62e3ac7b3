"""The admin RPC's methods. Made by `npm run docs` from the node's own registry; not to be edited."""

# ruff: noqa: E501
from __future__ import annotations

from typing import Any, Callable, List, Literal, NotRequired, TypedDict


class Group:
    """Methods of one area. What is None is left out of a call."""

    def __init__(self, call: Callable[..., Any]) -> None:
        self._send = call

    def _call(self, method: str, parameters: dict[str, Any]) -> Any:
        return self._send(method, **{name: value for name, value in parameters.items() if value is not None})


class NodeStatusCommit(TypedDict):
    hash: str
    modified: bool


class NodeStatusFederation(TypedDict):
    id: str
    name: str
    charterVersion: int
    unconfirmed: NotRequired[str]


class NodeStatusBrokenLinksPair(TypedDict):
    organization: str
    peer: str


class NodeStatusBrokenLinks(TypedDict):
    code: Literal["link_broken"]
    pair: List[NodeStatusBrokenLinksPair]
    via: NotRequired[NodeStatusBrokenLinksPair]
    reportedBy: List[str]
    message: str
    remedy: str


class NodeStatusCarriedLinks(TypedDict):
    pair: List[NodeStatusBrokenLinksPair]
    sizeBytes: int


class NodeStatusWork(TypedDict):
    job: str
    outstanding: int
    tasks: int
    threadSeconds: float
    longestWaitSeconds: float


class NodeStatus(TypedDict):
    peer: str
    organization: str
    version: str
    commit: NotRequired[NodeStatusCommit]
    startedAt: str
    dataDirectory: str
    addresses: List[str]
    backend: str
    ready: bool
    federation: NodeStatusFederation | None
    pausedRenewal: NotRequired[str]
    diskFull: NotRequired[str]
    upgrades: NotRequired[List[str]]
    connectedPeers: int
    brokenLinks: NotRequired[List[NodeStatusBrokenLinks]]
    carriedLinks: NotRequired[List[NodeStatusCarriedLinks]]
    runningJobs: int
    queuedJobs: List[str]
    work: List[NodeStatusWork]


class DoctorReportChecks(TypedDict):
    name: str
    state: Literal["ok", "warning", "failed"]
    detail: str
    remedy: NotRequired[str]
    brokenLink: NotRequired[NodeStatusBrokenLinks]


class DoctorReport(TypedDict):
    healthy: bool
    checks: List[DoctorReportChecks]


class NodeResourcesResultDisk(TypedDict):
    state: Literal["ok", "warning", "failed"]
    freeBytes: float
    sizeBytes: float


class NodeResourcesResultClockMembers(TypedDict):
    peer: str
    aheadMs: float


class NodeResourcesResultClock(TypedDict):
    state: Literal["ok", "warning", "failed"]
    now: str
    aheadMs: NotRequired[float]
    members: List[NodeResourcesResultClockMembers]
    hasJumped: bool


class NodeResourcesResultWorkers(TypedDict):
    threads: int
    runningTasks: int
    waitingTasks: int


class NodeResourcesResultProcess(TypedDict):
    residentBytes: float
    cpuSeconds: float


class NodeResourcesResultLinks(TypedDict):
    members: int
    reachable: int
    quorum: int
    neededForRounds: NotRequired[int]


class NodeResourcesResult(TypedDict):
    disk: NodeResourcesResultDisk
    clock: NodeResourcesResultClock
    workers: NodeResourcesResultWorkers
    process: NodeResourcesResultProcess
    links: NotRequired[NodeResourcesResultLinks]


class NodeExpiriesResultExpiries(TypedDict):
    rule: Literal["agreement.expiring", "approval.expiring", "approval.low", "budget.expiring", "certificate.expiring", "deliveries.many", "proposals.many", "quota.low", "request.lapsing", "retention.ending", "token.expiring"]
    name: str
    detail: str
    remedy: str
    endsAt: NotRequired[str]


class NodeExpiriesResult(TypedDict):
    expiries: List[NodeExpiriesResultExpiries]


class NodeStopResult(TypedDict):
    stopping: Literal[True]
    drainSeconds: int


class AdvisoryListResultAdvisoriesResults(TypedDict):
    kind: Literal["job", "query", "tuning", "evaluation", "audit"]
    id: str
    name: str
    version: str
    verdict: Literal["may"]
    cause: Literal["version"]


class AdvisoryListResultAdvisories(TypedDict):
    id: str
    kind: Literal["wrong"]
    severity: Literal["high"]
    canApply: bool
    affected: List[str]
    fixed: str
    subject: str
    fault: str
    remedy: str
    results: List[AdvisoryListResultAdvisoriesResults]


class AdvisoryListResult(TypedDict):
    complete: bool
    advisories: List[AdvisoryListResultAdvisories]


class PeerViewUpgrade(TypedDict):
    who: Literal["peer", "self"]
    to: str


class PeerViewFailureObstacle(TypedDict):
    code: Literal["no_address", "dns_unknown", "dns_unanswered", "port_refused", "port_dropped", "port_unreachable", "proxy_dns", "proxy_unreachable", "proxy_login", "proxy_refused", "proxy_upstream", "proxy_failed", "certificate_untrusted", "certificate_expired", "certificate_not_yet_valid", "certificate_name", "tls", "websocket", "clock", "relay", "other_node", "handshake", "hello", "not_admitted", "version", "not_listening", "loopback_only", "nat", "unanswered"]
    host: NotRequired[str]
    port: NotRequired[int]
    proxy: NotRequired[str]
    status: NotRequired[int]
    issuer: NotRequired[str]
    validFrom: NotRequired[str]
    validTo: NotRequired[str]
    skewSeconds: NotRequired[float]


class PeerViewFailure(TypedDict):
    obstacle: PeerViewFailureObstacle
    reason: str
    advice: str
    step: Literal["address", "dns", "tcp", "proxy", "tls", "websocket", "relay", "handshake", "version"]
    address: str


class PeerView(TypedDict):
    peer: str
    organization: NotRequired[str]
    member: bool
    connected: bool
    via: NotRequired[str]
    rttMs: NotRequired[float]
    lastSeenAt: NotRequired[str]
    addresses: List[str]
    bytesIn: int
    bytesOut: int
    software: NotRequired[str]
    build: NotRequired[str]
    protocolVersion: NotRequired[int]
    capabilities: NotRequired[List[str]]
    lacks: NotRequired[List[str]]
    lackedHere: NotRequired[List[str]]
    upgrade: NotRequired[PeerViewUpgrade]
    failure: NotRequired[PeerViewFailure]


class PeerListResult(TypedDict):
    peers: List[PeerView]


class PeerTestResultMembers(TypedDict):
    peer: str
    organization: NotRequired[str]
    connected: bool
    hasRoute: bool
    outbound: Literal["direct", "proxy", "relay", "failed", "unknown"]
    failure: NotRequired[PeerViewFailure]
    inbound: Literal["direct", "relay", "failed", "unknown"]
    untested: NotRequired[Literal["not_member", "not_connected", "no_answer", "not_asked"]]
    clockAheadSeconds: NotRequired[float]


class PeerTestResultRelays(TypedDict):
    address: str
    failure: NotRequired[PeerViewFailure]


class PeerTestResultInboundFailure(TypedDict):
    obstacle: PeerViewFailureObstacle
    reason: str
    advice: str


class PeerTestResultInbound(TypedDict):
    needed: bool
    seenAs: NotRequired[str]
    failure: NotRequired[PeerTestResultInboundFailure]


class PeerTestResultRules(TypedDict):
    kind: Literal["outbound", "inbound", "dns", "proxy_allow", "proxy_login", "tls_inspection"]
    direction: Literal["outbound", "inbound"]
    source: List[str]
    destination: str
    port: int
    protocol: Literal["tcp"]
    proxy: NotRequired[str]
    forwardFrom: NotRequired[str]
    purpose: str
    observed: str


class PeerTestResult(TypedDict):
    connected: bool
    members: List[PeerTestResultMembers]
    relays: List[PeerTestResultRelays]
    inbound: PeerTestResultInbound
    clock: NotRequired[PeerViewFailureObstacle]
    rules: List[PeerTestResultRules]
    firewallRequest: NotRequired[str]


class DiskShowResultKinds(TypedDict):
    kind: Literal["models", "checkpoints", "personal_models", "starting_models", "round_data", "psi_results", "journal", "index", "embeddings", "encoders", "logs", "other"]
    sizeBytes: int


class DiskShowResultJobs(TypedDict):
    id: str
    name: str
    state: Literal["proposed", "queued", "running", "waiting", "completed", "failed", "aborted", "rejected", "expired", "missed"]
    endedAt: NotRequired[str]
    sizeBytes: int


class DiskShowResult(TypedDict):
    directory: str
    usedBytes: int
    freeBytes: int
    kinds: List[DiskShowResultKinds]
    jobsWithData: int
    jobs: List[DiskShowResultJobs]


class DiskFreeResultKept(TypedDict):
    id: str
    name: str
    reason: str


class DiskFreeResult(TypedDict):
    dryRun: bool
    jobs: List[DiskShowResultJobs]
    kept: List[DiskFreeResultKept]
    sizeBytes: int


class BackupCheckResult(TypedDict):
    records: int
    journal: str
    archiveBytes: int
    digests: dict[str, str]
    lostModels: List[str]


class FederationViewMembers(TypedDict):
    peer: str
    organization: str
    connected: bool
    self: bool
    withoutRecords: NotRequired[Literal[True]]


class RuleChange(TypedDict):
    key: str
    before: str
    after: str
    risk: NotRequired[str]


class PendingRequestReview(TypedDict):
    differences: List[RuleChange]
    warnings: List[str]
    refusal: NotRequired[str]


class PendingRequest(TypedDict):
    requestId: str
    kind: Literal["join", "leave", "expel", "amend"]
    subject: str
    sponsor: NotRequired[str]
    replaces: NotRequired[str]
    memberName: NotRequired[str]
    reason: NotRequired[str]
    organization: NotRequired[str]
    requestedAt: str
    expiresAt: NotRequired[str]
    approvals: List[str]
    rejections: List[str]
    approvalsNeeded: int
    awaitedByKey: NotRequired[Literal[True]]
    declaration: NotRequired[dict[str, Any]]
    changes: NotRequired[List[str]]
    review: NotRequired[PendingRequestReview]


class FederationSignature(TypedDict):
    statement: str
    signature: str
    publicKey: str


class FederationView(TypedDict):
    id: str
    name: str
    charterVersion: int
    charterHash: str
    standing: Literal["member", "candidate", "former"]
    members: List[FederationViewMembers]
    corruption: int
    quorum: int
    mayBeDown: int
    neededForRounds: int
    protection: str
    unconfirmed: NotRequired[str]
    upgrades: NotRequired[List[str]]
    pending: List[PendingRequest]
    rules: dict[str, Any]
    signature: NotRequired[FederationSignature]


class FederationInviteResult(TypedDict):
    ticket: str
    expiresAt: str
    amendment: NotRequired[str]


class JoinOutcome(TypedDict):
    requestId: str
    standing: NotRequired[Literal["candidate", "member"]]


class FederationPendingResult(TypedDict):
    pending: List[PendingRequest]


class CharterFile(TypedDict):
    version: int
    charter: str
    signature: NotRequired[FederationSignature]


class RulesFile(TypedDict):
    charterVersion: int
    file: str


class AmendmentPreview(TypedDict):
    differences: List[RuleChange]
    warnings: List[str]
    refusal: NotRequired[str]
    charterVersion: int
    approvalsNeeded: int


class ProposedAmendment(AmendmentPreview):
    requestId: str


class FederationLeaveResult(TypedDict):
    requestId: str


class KeyViewKeyHolders(TypedDict):
    peer: str
    organization: str
    self: bool
    ready: bool


class KeyViewKeyPublicKeys(TypedDict):
    signing: str
    sealing: str
    beacon: str


class KeyViewKey(TypedDict):
    epoch: int
    generation: int
    charterVersion: int
    threshold: int
    earlierThreshold: NotRequired[int]
    holders: List[KeyViewKeyHolders]
    publicKeys: KeyViewKeyPublicKeys
    since: str
    refreshAt: str


class KeyViewMaking(TypedDict):
    epoch: int
    newKey: bool
    threshold: int


class KeyViewRenewal(TypedDict):
    reason: Literal["former_member", "new_key", "requested", "scheduled"]
    since: str
    overdue: bool


class KeyViewRepairs(TypedDict):
    peer: str
    organization: str
    since: str


class KeyViewConflict(TypedDict):
    epoch: int
    reason: str


class KeyViewConvicted(TypedDict):
    peer: str
    organization: str
    what: str
    proof: str


class KeyView(TypedDict):
    key: KeyViewKey | None
    making: KeyViewMaking | None
    renewal: KeyViewRenewal | None
    repairs: List[KeyViewRepairs]
    keyless: NotRequired[Literal[True]]
    conflict: KeyViewConflict | None
    convicted: List[KeyViewConvicted]


class DataAddFormatsValue(TypedDict):
    decimal: NotRequired[Literal["point", "comma"]]
    dateFormat: NotRequired[str]
    missingValues: NotRequired[List[Any] | Any]


class DataAddStatement(TypedDict):
    purpose: NotRequired[str]
    legalBasis: NotRequired[Literal["consent", "contract", "legal_obligation", "vital_interests", "public_task", "legitimate_interests"]]
    subjects: NotRequired[List[str]]
    categories: NotRequired[List[str]]
    specialCategories: NotRequired[List[str]]
    specialCondition: NotRequired[Literal["explicit_consent", "employment_or_social_security", "vital_interests", "not_for_profit_body", "made_public", "legal_claims", "substantial_public_interest", "health_care", "public_health", "research"]]
    retainUntil: NotRequired[str]
    transfers: NotRequired[str]
    hipaaPermission: NotRequired[Literal["authorization", "research_waiver", "public_health", "health_care_operations", "limited_data_set", "de_identified"]]
    sponsor: NotRequired[str]


class DataAddSourcesSource(TypedDict):
    kind: Literal["header", "declared", "measured", "exact"]
    release: NotRequired[str]
    member: NotRequired[str]


class DataAddSources(TypedDict):
    source: DataAddSourcesSource
    field: Literal["name", "kind", "bounds", "categories", "missing", "classes"]
    columns: List[str]


class DatasetDetailColumns(TypedDict):
    name: str
    kind: str
    description: NotRequired[str]


class DatasetDetailBucketLabels(TypedDict):
    column: str
    bucket: str
    text: str


class DatasetDetailDeliveriesFormats(TypedDict):
    decimal: NotRequired[Literal["point", "comma"]]
    dateFormat: NotRequired[Literal["dmy", "mdy", "ymd"]]
    missingValues: NotRequired[List[str]]
    column: str
    durationUnit: NotRequired[str]


class DatasetDetailDeliveriesFileFormats(TypedDict):
    encoding: NotRequired[Literal["utf-8", "utf-16le", "utf-16be", "windows-874", "windows-1250", "windows-1251", "windows-1252", "windows-1253", "windows-1254", "windows-1255", "windows-1256", "windows-1257", "windows-1258", "iso-8859-2", "iso-8859-3", "iso-8859-4", "iso-8859-5", "iso-8859-6", "iso-8859-7", "iso-8859-8", "iso-8859-8-i", "iso-8859-10", "iso-8859-13", "iso-8859-14", "iso-8859-15", "iso-8859-16", "ibm866", "koi8-r", "koi8-u", "macintosh", "x-mac-cyrillic", "shift_jis", "euc-jp", "iso-2022-jp", "gbk", "gb18030", "big5", "euc-kr"]]
    separator: NotRequired[str]
    headerLine: NotRequired[int]
    layout: List[Literal["row-names", "trailing-separator", "literal-quotes"]]


class DataExtendResultDelivery(TypedDict):
    first: int
    last: int
    addedAt: str
    capacity: int
    accounts: List[int]
    disjoint: bool
    epsilonSpent: NotRequired[float]
    epsilonRemaining: float
    delta: NotRequired[float]


class DatasetDetailDeliveries(DataExtendResultDelivery):
    formats: NotRequired[List[DatasetDetailDeliveriesFormats]]
    fileFormats: NotRequired[List[DatasetDetailDeliveriesFileFormats]]
    mapping: NotRequired[dict[str, Any]]


class DatasetDetailStatedFormatsValue(TypedDict):
    decimal: NotRequired[Literal["point", "comma"]]
    dateFormat: NotRequired[Literal["dmy", "mdy", "ymd"]]
    missingValues: NotRequired[List[str]]


class DatasetDetailStated(TypedDict):
    decimal: NotRequired[Literal["point", "comma"]]
    dateFormat: NotRequired[Literal["dmy", "mdy", "ymd"]]
    missingValues: NotRequired[List[str]]
    formats: NotRequired[dict[str, DatasetDetailStatedFormatsValue]]
    encoding: NotRequired[Literal["utf-8", "utf-16le", "utf-16be", "windows-874", "windows-1250", "windows-1251", "windows-1252", "windows-1253", "windows-1254", "windows-1255", "windows-1256", "windows-1257", "windows-1258", "iso-8859-2", "iso-8859-3", "iso-8859-4", "iso-8859-5", "iso-8859-6", "iso-8859-7", "iso-8859-8", "iso-8859-8-i", "iso-8859-10", "iso-8859-13", "iso-8859-14", "iso-8859-15", "iso-8859-16", "ibm866", "koi8-r", "koi8-u", "macintosh", "x-mac-cyrillic", "shift_jis", "euc-jp", "iso-2022-jp", "gbk", "gb18030", "big5", "euc-kr"]]
    layout: NotRequired[List[Literal["row-names", "trailing-separator", "literal-quotes"]]]


class DatasetDetailDurations(TypedDict):
    name: str
    unit: Literal["nanoseconds", "microseconds", "milliseconds", "seconds", "minutes", "hours", "days", "weeks", "months", "years"]
    hasFactor: bool
    isAsStored: bool


class DatasetDetailSummaryColumnsWhere(TypedDict):
    missing: NotRequired[str]
    unreadable: NotRequired[str]
    outside: NotRequired[str]
    madeMissing: NotRequired[str]
    merged: NotRequired[str]
    converted: NotRequired[str]


class DatasetDetailSummaryColumns(TypedDict):
    name: str
    kind: str
    missing: int
    unreadable: int
    firstUnreadable: NotRequired[int]
    outside: int
    below: NotRequired[int]
    madeMissing: NotRequired[int]
    merged: NotRequired[int]
    converted: NotRequired[int]
    flattened: bool
    where: NotRequired[DatasetDetailSummaryColumnsWhere]


class DatasetDetailSummaryPersons(TypedDict):
    count: int
    medianRows: int
    maxRows: int


class DatasetDetailSummaryRowWarningsPerson(TypedDict):
    column: str
    problem: str


class DatasetDetailSummaryRowWarnings(TypedDict):
    kind: Literal["totals", "notes", "repeatedKey", "repeatedId", "repeatedRecords"]
    message: str
    person: NotRequired[DatasetDetailSummaryRowWarningsPerson]


class DatasetDetailSummary(TypedDict):
    rows: int
    columns: List[DatasetDetailSummaryColumns]
    persons: NotRequired[DatasetDetailSummaryPersons]
    unseenClasses: List[str]
    rowWarnings: NotRequired[List[DatasetDetailSummaryRowWarnings]]
    fileWarnings: NotRequired[List[str]]


class Dataset(TypedDict):
    name: str
    path: str
    description: str
    rows: int
    heldOutRows: int
    rowsUnit: NotRequired[Literal["record", "person"]]
    persons: NotRequired[int]
    heldOutPersons: NotRequired[int]
    features: int
    classes: NotRequired[int]
    sheet: NotRequired[str]
    statedRecords: NotRequired[int]
    streamed: NotRequired[bool]
    safeHarbor: NotRequired[bool]
    addedAt: str


class DatasetDetail(Dataset):
    reading: NotRequired[bool]
    columns: List[DatasetDetailColumns]
    records: NotRequired[dict[str, Any]]
    sources: NotRequired[List[DataAddSources]]
    jobs: List[str]
    fileWarnings: NotRequired[List[str]]
    bucketLabels: NotRequired[List[DatasetDetailBucketLabels]]
    deliveries: NotRequired[List[DatasetDetailDeliveries]]
    stated: NotRequired[DatasetDetailStated]
    formats: NotRequired[List[DatasetDetailDeliveriesFormats]]
    fileFormats: NotRequired[List[DatasetDetailDeliveriesFileFormats]]
    durations: NotRequired[List[DatasetDetailDurations]]
    mapped: NotRequired[bool]
    mapping: NotRequired[dict[str, Any]]
    warnings: NotRequired[List[str]]
    summary: NotRequired[DatasetDetailSummary]


class DataDraftResultColumns(TypedDict):
    name: str
    kind: Literal["number", "date", "category", "yes-no", "ignored"]
    unit: NotRequired[str]
    values: NotRequired[List[str]]
    isOpen: bool


class DataDraftResult(TypedDict):
    name: str
    columns: List[DataDraftResultColumns]
    likelyLabel: NotRequired[str]
    likelyPerson: NotRequired[str]
    text: str
    schema: NotRequired[dict[str, Any]]
    warnings: List[str]


class DataExtendReplace(TypedDict):
    first: int
    last: int


class DataExtendResult(TypedDict):
    change: Literal["added", "compacted", "corrected"]
    delivery: DataExtendResultDelivery
    newAccount: bool
    files: int
    rows: int
    summary: DatasetDetailSummary
    warnings: List[str]


class DataListResult(TypedDict):
    datasets: List[Dataset]


class DataPathsResultDatasets(TypedDict):
    name: str
    paths: List[str]


class DataPathsResult(TypedDict):
    datasets: List[DataPathsResultDatasets]


class DataRemoveResult(TypedDict):
    pass


class DataPassesResultPassesEmbedding(TypedDict):
    records: int
    recordsDone: int


class DataPassesResultPasses(TypedDict):
    path: str
    job: NotRequired[str]
    dataset: NotRequired[str]
    runsOn: Literal["node", "ray"]
    files: int
    filesDone: int
    bytes: int
    bytesDone: int
    embedding: NotRequired[DataPassesResultPassesEmbedding]
    seconds: float


class DataPassesResult(TypedDict):
    passes: List[DataPassesResultPasses]


class DataPublishResult(TypedDict):
    name: str
    schema: dict[str, Any]


class DataOffersResultMembers(TypedDict):
    peer: str
    organization: str
    self: bool
    known: bool
    connected: bool


class DataOffersResultDatasetsReference(TypedDict):
    peer: str
    organization: str
    self: bool


class DataOffersResultDatasetsParts(TypedDict):
    part: str
    value: str


class DataOffersResultDatasetsHoldersDifferences(TypedDict):
    part: str
    expected: NotRequired[str]
    found: NotRequired[str]


class DataOffersResultDatasetsHolders(TypedDict):
    peer: str
    organization: str
    self: bool
    published: bool
    warning: NotRequired[str]
    unit: Literal["record", "person"]
    differences: List[DataOffersResultDatasetsHoldersDifferences]
    schema: NotRequired[dict[str, Any]]


class DataOffersResultDatasets(TypedDict):
    name: str
    reference: DataOffersResultDatasetsReference
    parts: NotRequired[List[DataOffersResultDatasetsParts]]
    holders: List[DataOffersResultDatasetsHolders]


class DataOffersResult(TypedDict):
    members: List[DataOffersResultMembers]
    datasets: List[DataOffersResultDatasets]


class DataSchemaResultPublishers(TypedDict):
    peer: str
    organization: str


class DataSchemaResult(TypedDict):
    name: str
    source: Literal["own", "published", "built_in"]
    publishers: List[DataSchemaResultPublishers]
    note: NotRequired[str]
    records: dict[str, Any]
    columns: List[DatasetDetailColumns]


DataMatchResultMismatchesTranslations = TypedDict("DataMatchResultMismatchesTranslations", {
    "from": "str",
    "to": "str",
})


DataMatchResultMismatchesConversion = TypedDict("DataMatchResultMismatchesConversion", {
    "from": "NotRequired[str]",
    "to": "NotRequired[str]",
    "factor": "float",
    "offset": "float",
})


class DataMatchResultMismatchesRange(TypedDict):
    low: float
    median: float
    high: float


class DataMatchResultMismatches(TypedDict):
    id: str
    code: Literal["renamed_column", "absent_column", "missing_column", "other_spelling", "unknown_values", "other_unit", "other_range", "unreadable_cells", "empty_label"]
    status: Literal["suggested", "question", "warning", "blocking"]
    column: str
    fileColumn: NotRequired[str]
    translations: NotRequired[List[DataMatchResultMismatchesTranslations]]
    values: NotRequired[List[str]]
    share: NotRequired[float]
    countsAsMissing: NotRequired[Literal[True]]
    expected: NotRequired[List[str]]
    conversion: NotRequired[DataMatchResultMismatchesConversion]
    range: NotRequired[DataMatchResultMismatchesRange]
    expectedRange: NotRequired[DataMatchResultMismatchesRange]
    choices: NotRequired[List[str]]
    message: str


class DataMatchResult(TypedDict):
    mismatches: List[DataMatchResultMismatches]
    mapping: dict[str, Any]
    warnings: NotRequired[List[str]]


class FileListResultEntries(TypedDict):
    name: str
    path: str
    kind: Literal["file", "folder"]
    sizeBytes: NotRequired[float]
    modifiedAt: NotRequired[str]


class FileListResult(TypedDict):
    folders: List[str]
    isRestricted: bool
    entries: List[FileListResultEntries]


class BundleFile(TypedDict):
    path: str
    text: str


class SubmittedJobProgress(TypedDict):
    phase: str
    secondsLeft: NotRequired[int]


class SubmittedJobDisclosureItems(TypedDict):
    id: str
    what: str
    details: NotRequired[List[str]]
    to: str
    protection: Literal["exact", "differential_privacy", "public_size", "declared"]
    protectionText: str
    assumes: List[str]


class SubmittedJobDisclosure(TypedDict):
    summary: str
    status: Literal["stable", "experimental"]
    statusReason: NotRequired[str]
    items: List[SubmittedJobDisclosureItems]
    keysQueried: NotRequired[float]
    keysQueriedText: NotRequired[str]


class SubmittedJobCannotRun(TypedDict):
    code: str
    message: str


class SubmittedJobPlanModel(TypedDict):
    kind: str
    reason: str


class SubmittedJobPlanCost(TypedDict):
    epsilon: float
    delta: float
    jobEpsilon: float
    jobDelta: float
    ledgerEpsilon: float


class SubmittedJobPlan(TypedDict):
    hash: str
    job: dict[str, Any]
    model: SubmittedJobPlanModel
    reasons: List[str]
    exact: NotRequired[Literal[True]]
    cost: SubmittedJobPlanCost


class JobSummary(TypedDict):
    id: str
    name: str
    technique: str
    techniqueTitle: NotRequired[str]
    tracked: NotRequired[Literal[True]]
    singleOrganization: NotRequired[Literal[True]]
    measuresColumns: NotRequired[Literal[True]]
    partOf: NotRequired[str]
    dataset: NotRequired[str]
    state: Literal["proposed", "queued", "running", "waiting", "completed", "failed", "aborted", "rejected", "expired", "missed"]
    decision: Literal["pending", "accepted", "rejected"]
    proposer: str
    createdAt: str
    expiresAt: NotRequired[str]
    awaited: NotRequired[List[str]]
    without: NotRequired[List[str]]
    round: int
    rounds: int
    finishesEarly: NotRequired[Literal[True]]
    progress: NotRequired[SubmittedJobProgress]
    reason: NotRequired[str]


class ErasureRetrainResultJob(JobSummary):
    notices: NotRequired[List[str]]


class SubmittedJob(ErasureRetrainResultJob):
    disclosure: NotRequired[SubmittedJobDisclosure]
    notes: NotRequired[List[str]]
    cannotRun: NotRequired[SubmittedJobCannotRun]
    plan: NotRequired[SubmittedJobPlan]


class JobCheckResultProblemsAnalysis(TypedDict):
    index: int
    message: str


class JobCheckResultProblemsNextStep(TypedDict):
    purpose: str
    text: str
    job: NotRequired[dict[str, Any]]
    method: NotRequired[str]
    params: NotRequired[dict[str, Any]]


class JobCheckResultProblems(TypedDict):
    code: str
    message: str
    key: NotRequired[str]
    line: NotRequired[int]
    analysis: NotRequired[JobCheckResultProblemsAnalysis]
    nextStep: NotRequired[JobCheckResultProblemsNextStep]


class JobCheckResultSchemasMembers(TypedDict):
    peer: str
    organization: str
    self: bool
    fit: Literal["matches", "differs", "unpublished", "unknown", "not_needed"]
    message: str
    differences: NotRequired[List[DataOffersResultDatasetsHoldersDifferences]]


class JobCheckResultSchemas(TypedDict):
    members: List[JobCheckResultSchemasMembers]
    needed: int
    enough: Literal["yes", "no", "unknown"]
    summary: str


class JobCheckResultCostRing(TypedDict):
    bits: int
    reason: str


class JobCheckResultCostPromise(TypedDict):
    epsilon: float
    delta: float
    unit: NotRequired[Literal["record", "person", "organization"]]
    sitesPerPerson: NotRequired[int]


class JobCheckResultCostDerivation(TypedDict):
    label: str
    value: str


class JobCheckResultCostBudget(TypedDict):
    epsilonBefore: float
    epsilonAfter: float
    epsilonLimit: float
    unit: NotRequired[Literal["record", "person", "mixed"]]
    delta: float


class JobCheckResultCost(TypedDict):
    participants: int
    rounds: int
    finishesEarly: NotRequired[Literal[True]]
    parameters: NotRequired[int]
    messageBytes: float
    ring: NotRequired[JobCheckResultCostRing]
    promise: NotRequired[JobCheckResultCostPromise]
    disclosure: NotRequired[SubmittedJobDisclosure]
    derivation: NotRequired[List[JobCheckResultCostDerivation]]
    budget: NotRequired[JobCheckResultCostBudget]
    ledgerEpsilon: NotRequired[float]
    declaredSize: NotRequired[int]


class JobCheckResult(TypedDict):
    notices: NotRequired[List[str]]
    notes: NotRequired[List[str]]
    unapprovedNote: NotRequired[str]
    cannotRun: NotRequired[SubmittedJobCannotRun]
    problems: List[JobCheckResultProblems]
    spec: NotRequired[dict[str, Any]]
    plan: NotRequired[SubmittedJobPlan]
    schemas: NotRequired[JobCheckResultSchemas]
    cost: NotRequired[JobCheckResultCost]


class JobKeysResultKeysFieldsShapes(TypedDict):
    outcome: Literal["readable", "missing", "shortened", "unreadable"]
    records: int
    written: str
    read: NotRequired[str]


class JobKeysResultKeysFields(TypedDict):
    name: str
    readable: int
    missing: int
    shortened: int
    unreadable: int
    shapes: List[JobKeysResultKeysFieldsShapes]


class JobKeysResultKeys(TypedDict):
    records: int
    readable: int
    missing: int
    shortened: int
    unreadable: int
    merged: int
    mergedAmong: NotRequired[int]
    mergedExamples: List[List[str]]
    fields: List[JobKeysResultKeysFields]
    warnings: List[SubmittedJobCannotRun]
    isUsable: bool


class JobKeysResult(TypedDict):
    keys: NotRequired[JobKeysResultKeys]


class JobPlanForecast(TypedDict):
    measure: Literal["accuracy", "meanAbsoluteError"]
    value: float
    band: List[float]
    basis: Literal["public_records", "earlier_job", "ceiling"]
    restsOn: str
    trials: int
    participants: int
    trainingRecords: int
    simulatedRecords: int
    madeAt: str


class JobPlanProtocols1(TypedDict):
    protocol: str
    seconds: float
    cpuSeconds: float
    bytes: float
    rounds: int


class JobPlanProtocols2(TypedDict):
    protocol: str
    refused: str


class JobPlan(TypedDict):
    forecast: NotRequired[JobPlanForecast]
    noForecast: NotRequired[str]
    notices: NotRequired[List[str]]
    protocol: NotRequired[str]
    isChosen: bool
    participants: int
    records: int
    roundTripMs: float
    megabitsPerSecond: float
    protocols: List[JobPlanProtocols1 | JobPlanProtocols2]


class JobListResultOmitted(TypedDict):
    completed: int
    stopped: int


class JobListResult(TypedDict):
    jobs: List[JobSummary]
    omitted: NotRequired[JobListResultOmitted]


class JobDetailNeighbours(TypedDict):
    peer: str
    weight: float


class JobDetailParticipantsNamedCategories(TypedDict):
    column: str
    values: List[str]


class JobDetailParticipants(TypedDict):
    peer: str
    organization: str
    decision: Literal["pending", "accepted", "rejected"]
    reason: NotRequired[str]
    absentColumns: NotRequired[List[str]]
    namedCategories: NotRequired[List[JobDetailParticipantsNamedCategories]]
    upgrade: NotRequired[PeerViewUpgrade]


class JobDetailPromise(TypedDict):
    mechanism: str
    epsilon: float
    delta: float
    unit: NotRequired[Literal["record", "person", "organization"]]
    sitesPerPerson: NotRequired[int]


class JobDetailLimit(TypedDict):
    epsilon: float
    delta: float


class JobDetailResultSplitMembers(TypedDict):
    peer: str
    organization: str
    resultHash: NotRequired[str]
    software: NotRequired[str]
    build: NotRequired[str]


class JobDetailResultSplit(TypedDict):
    round: int
    certifiedHash: NotRequired[str]
    members: List[JobDetailResultSplitMembers]


class JobDetailBucketNames(TypedDict):
    bucket: str
    text: str


class JobDetailHere(TypedDict):
    refusal: NotRequired[str]
    budget: NotRequired[JobCheckResultCostBudget]


class RoundViewCalibration(TypedDict):
    predicted: float
    observed: float
    interval: List[float]


class RoundViewThresholdsPositiveRate(TypedDict):
    value: float
    interval: List[float]


class RoundViewThresholds(TypedDict):
    threshold: float
    positiveRate: RoundViewThresholdsPositiveRate
    sensitivity: NotRequired[RoundViewThresholdsPositiveRate]
    specificity: NotRequired[RoundViewThresholdsPositiveRate]
    positivePredictiveValue: NotRequired[RoundViewThresholdsPositiveRate]
    negativePredictiveValue: NotRequired[RoundViewThresholdsPositiveRate]
    netBenefit: RoundViewThresholdsPositiveRate
    treatAll: float


class RoundViewNamedMetrics(TypedDict):
    name: str
    value: float
    interval: NotRequired[List[float]]


class JobCurveResultRoundsSite(TypedDict):
    evaluationLoss: NotRequired[float]
    accuracy: NotRequired[float]
    meanError: NotRequired[float]
    namedMetrics: NotRequired[List[RoundViewNamedMetrics]]
    testRecords: NotRequired[float]


class JobCurveResultRoundsFederation(JobCurveResultRoundsSite):
    evaluationLossInterval: NotRequired[List[float]]
    accuracyInterval: NotRequired[List[float]]
    meanErrorInterval: NotRequired[List[float]]
    meanErrorMargin: NotRequired[float]
    tooNoisy: NotRequired[bool]
    lossTooNoisy: NotRequired[bool]
    lossCap: NotRequired[float]
    lossAtCap: NotRequired[bool]
    notFinite: NotRequired[List[str]]
    notMeasured: NotRequired[List[str]]
    coversSampling: NotRequired[bool]
    stoppedEarly: NotRequired[bool]
    countsPersons: NotRequired[bool]
    auc: NotRequired[float]
    aucInterval: NotRequired[List[float]]
    concordance: NotRequired[float]
    concordanceInterval: NotRequired[List[float]]
    riskHorizon: NotRequired[float]
    majorityAccuracy: NotRequired[float]
    baselineLoss: NotRequired[float]
    meanPredicted: NotRequired[float]
    meanPredictedInterval: NotRequired[List[float]]
    observedRate: NotRequired[float]
    observedRateInterval: NotRequired[List[float]]
    roc: NotRequired[List[List[float]]]
    calibration: NotRequired[List[RoundViewCalibration]]
    calibrationIntercept: NotRequired[float]
    calibrationInterceptInterval: NotRequired[List[float]]
    calibrationSlope: NotRequired[float]
    calibrationSlopeInterval: NotRequired[List[float]]
    thresholds: NotRequired[List[RoundViewThresholds]]
    r2: NotRequired[float]
    r2Interval: NotRequired[List[float]]
    baselineError: NotRequired[float]
    errorCap: NotRequired[float]
    gainCap: NotRequired[float]
    extremeError: NotRequired[float]
    bias: NotRequired[float]
    biasInterval: NotRequired[List[float]]
    meanPrediction: NotRequired[float]
    meanPredictionInterval: NotRequired[List[float]]
    meanLabel: NotRequired[float]
    meanLabelInterval: NotRequired[List[float]]


class RoundView(JobCurveResultRoundsFederation):
    round: int
    attempt: int
    term: NotRequired[int]
    coordinator: NotRequired[str]
    cohort: List[str]
    survivors: List[str]
    excluded: NotRequired[List[str]]
    leftOut: NotRequired[List[str]]
    fast: NotRequired[bool]
    trainingLoss: NotRequired[float]
    epsilonSpent: float
    bytesSent: int
    bytesReceived: int
    seconds: float
    finishedAt: str


class JobDetailForecastOutcome(TypedDict):
    value: float
    interval: List[float]
    releasedBy: str
    verdict: Literal["held", "undecided", "missed"]


class JobDetailForecast(JobPlanForecast):
    outcome: NotRequired[JobDetailForecastOutcome]


class JobDetailSecureSum(TypedDict):
    participants: int
    cohorts: NotRequired[int]
    assumedCorrupt: int
    quorum: int
    minimumSurvivors: int
    graph: Literal["complete", "ring"]
    shareHolders: int
    threshold: int
    maskedNeighbours: int
    windowSurvivors: NotRequired[int]


class JobDetailModelCostCounted(TypedDict):
    epsilon: float
    delta: float
    method: str


class JobDetailModelCostParts(TypedDict):
    kind: Literal["training", "starting_model", "schema", "count", "tuning"]
    id: NotRequired[str]
    epsilon: NotRequired[float]
    delta: NotRequired[float]
    gap: NotRequired[Literal["unknown", "no_noise", "other_unit"]]


class JobDetailModelCost(TypedDict):
    status: Literal["known", "unknown", "unbounded", "not_private"]
    epsilon: NotRequired[float]
    delta: NotRequired[float]
    counted: NotRequired[JobDetailModelCostCounted]
    parts: List[JobDetailModelCostParts]
    notProtected: List[str]


class JobDetailHeld(TypedDict):
    analyses: List[int]
    message: str
    part: NotRequired[str]
    partState: NotRequired[Literal["proposed", "queued", "running", "waiting", "completed", "failed", "aborted", "rejected", "expired", "missed"]]


class JobDetailCoverageMembers(TypedDict):
    peer: str
    organization: str
    extent: Literal["whole", "part", "none", "not_asked"]
    gap: NotRequired[Literal["undecided", "refused", "accepted_late", "dropped_out", "not_selected", "excluded", "joined_late", "missed_rounds", "missed_evaluation"]]
    rounds: NotRequired[int]


class JobDetailCoverage(TypedDict):
    summary: str
    warnings: List[SubmittedJobCannotRun]
    members: List[JobDetailCoverageMembers]
    rounds: int
    isPartlySeen: NotRequired[Literal[True]]
    fewestContributors: NotRequired[int]


class JobDetailPresentationSettingsValue4(TypedDict):
    interval: List[float]
    value: NotRequired[float]


class JobDetailPresentationSettingsValue5(TypedDict):
    list: List[Any]


class JobDetailPresentationSettings(TypedDict):
    label: str
    value: str | float | None | JobDetailPresentationSettingsValue4 | JobDetailPresentationSettingsValue5


class JobDetailPresentationResultTables(TypedDict):
    title: NotRequired[str]
    columns: List[str]
    rows: List[List[str | float | None | JobDetailPresentationSettingsValue4 | JobDetailPresentationSettingsValue5]]


class JobDetailPresentationResultSectionsTables(TypedDict):
    title: str
    columns: List[str]
    rows: List[List[str]]
    indented: NotRequired[List[int]]


class JobDetailPresentationResultSections(TypedDict):
    title: str
    warnings: List[SubmittedJobCannotRun]
    summary: List[str]
    tables: List[JobDetailPresentationResultSectionsTables]
    notes: List[str]
    caveats: NotRequired[List[str]]
    shown: NotRequired[dict[str, Any]]
    design: NotRequired[dict[str, Any]]


class JobDetailPresentationResult(TypedDict):
    caption: NotRequired[str]
    warnings: NotRequired[List[SubmittedJobCannotRun]]
    values: NotRequired[List[JobDetailPresentationSettings]]
    tables: NotRequired[List[JobDetailPresentationResultTables]]
    summary: NotRequired[List[str]]
    details: NotRequired[List[JobDetailPresentationResultTables]]
    sections: NotRequired[List[JobDetailPresentationResultSections]]
    models: NotRequired[List[int]]
    methods: NotRequired[List[str]]


class JobDetailPresentation(TypedDict):
    subject: NotRequired[str]
    method: NotRequired[str]
    settings: NotRequired[List[JobDetailPresentationSettings]]
    derivation: NotRequired[List[JobCheckResultCostDerivation]]
    result: NotRequired[JobDetailPresentationResult]


class JobDetail(ErasureRetrainResultJob):
    submittedBy: NotRequired[str]
    decidedBy: NotRequired[str]
    spec: dict[str, Any]
    term: NotRequired[int]
    coordinator: NotRequired[str]
    neighbours: NotRequired[List[JobDetailNeighbours]]
    spectralGap: NotRequired[float]
    participants: List[JobDetailParticipants]
    promise: NotRequired[JobDetailPromise]
    limit: NotRequired[JobDetailLimit]
    disclosure: NotRequired[SubmittedJobDisclosure]
    earlierVersion: NotRequired[str]
    assumedCorrupt: NotRequired[int]
    keysQueried: NotRequired[int]
    parameters: NotRequired[int]
    deliveries: NotRequired[DataExtendReplace]
    codedNotices: NotRequired[List[SubmittedJobCannotRun]]
    resultSplit: NotRequired[JobDetailResultSplit]
    bucketNames: NotRequired[List[JobDetailBucketNames]]
    fileWarnings: NotRequired[List[str]]
    here: NotRequired[JobDetailHere]
    history: List[RoundView]
    finalEvaluation: NotRequired[RoundView]
    forecast: NotRequired[JobDetailForecast]
    secureSum: NotRequired[JobDetailSecureSum]
    ring: NotRequired[JobCheckResultCostRing]
    model: NotRequired[str]
    modelCost: NotRequired[JobDetailModelCost]
    answer: NotRequired[dict[str, Any]]
    held: NotRequired[JobDetailHeld]
    partialAnswer: NotRequired[dict[str, Any]]
    coverage: NotRequired[JobDetailCoverage]
    presentation: NotRequired[JobDetailPresentation]
    localMetrics: NotRequired[Literal[True]]


class JobFiguresResultFigures(TypedDict):
    title: str
    caption: str
    svg: str
    section: NotRequired[int]


class JobFiguresResult(TypedDict):
    figures: List[JobFiguresResultFigures]


class JobReportResult(TypedDict):
    name: str
    mediaType: str
    base64: str
    warning: NotRequired[str]


class JobStatusResultNowCause(TypedDict):
    code: Literal["approval", "members_unreachable", "members_stopped", "members_gone", "members_excluded", "link_broken", "key_shares", "queue", "no_contribution", "disk_full", "trainer", "consent", "working"]
    members: List[str]
    needed: NotRequired[int]


class JobStatusResultNowMembers(TypedDict):
    peer: str
    organization: str
    connected: bool
    awaited: bool
    part: Literal["undecided", "accepted", "rejected", "in_round", "not_asked", "dropped_out"]


class JobStatusResultNow(TypedDict):
    step: Literal["approval", "start", "queue", "preparation", "quorum", "keys", "shares", "input", "screening", "vote", "opening", "beacon", "result", "catch_up", "consent", "training", "exchange", "computation"]
    message: str
    cause: JobStatusResultNowCause
    round: NotRequired[int]
    seconds: NotRequired[float]
    coordinator: NotRequired[str]
    members: List[JobStatusResultNowMembers]


class JobStatusResult(JobSummary):
    now: NotRequired[JobStatusResultNow]
    brokenLinks: NotRequired[List[NodeStatusBrokenLinks]]
    held: NotRequired[JobDetailHeld]
    earlierVersion: NotRequired[str]


class JobRoundsResult(TypedDict):
    history: List[RoundView]
    finalEvaluation: NotRequired[RoundView]
    ownFigures: bool


class JobCurveResultRoundsScalars(TypedDict):
    tag: str
    count: int
    mean: float | Literal["NaN", "Infinity", "-Infinity"]
    points: List[List[int | float | Literal["NaN", "Infinity", "-Infinity"]]]


class JobCurveResultRounds(TypedDict):
    round: int
    isFinal: NotRequired[Literal[True]]
    federation: NotRequired[JobCurveResultRoundsFederation]
    site: NotRequired[JobCurveResultRoundsSite]
    scalars: NotRequired[List[JobCurveResultRoundsScalars]]
    droppedScalars: NotRequired[int]


class JobCurveResult(TypedDict):
    job: str
    name: str
    rounds: List[JobCurveResultRounds]
    ownFiguresWithheld: NotRequired[Literal[True]]
    notes: List[str]


class JobFileResultDelivery(TypedDict):
    change: Literal["added", "compacted", "corrected"]
    newAccount: bool
    rows: int
    first: int
    last: int
    sharesEarlierBudget: NotRequired[bool]


class JobFileResult(TypedDict):
    dataset: str
    warnings: List[str]
    mismatches: NotRequired[List[DataMatchResultMismatches]]
    mapping: NotRequired[dict[str, Any]]
    delivery: NotRequired[JobFileResultDelivery]


class ScheduleAddResultRuns(TypedDict):
    epsilon: float
    delta: float
    submittedAt: str
    job: NotRequired[str]
    state: NotRequired[Literal["proposed", "queued", "running", "waiting", "completed", "failed", "aborted", "rejected", "expired", "missed"]]


class ScheduleListResultSchedules(TypedDict):
    name: str
    spec: dict[str, Any]
    every: Literal["day", "week", "month", "quarter"]
    owner: str
    nextAt: str
    yearlyLimit: JobDetailLimit
    committed: JobDetailLimit
    yearEndsAt: str
    problem: NotRequired[SubmittedJobCannotRun]
    missed: int
    runs: List[ScheduleAddResultRuns]


class ScheduleAddResult(ScheduleListResultSchedules):
    disclosure: NotRequired[SubmittedJobDisclosure]
    notices: NotRequired[List[str]]


class ScheduleListResult(TypedDict):
    schedules: List[ScheduleListResultSchedules]


class ModelSummaryAnalysis(TypedDict):
    number: int
    name: NotRequired[str]
    kind: str
    formula: str


class ModelSummary(JobCurveResultRoundsFederation):
    id: str
    job: str
    name: str
    analysis: NotRequired[ModelSummaryAnalysis]
    round: int
    parameterCount: int
    hash: str
    createdAt: str
    evaluatedRounds: NotRequired[int]
    epsilon: NotRequired[float]
    delta: NotRequired[float]
    unit: NotRequired[Literal["record", "person", "organization"]]
    sitesPerPerson: NotRequired[int]
    cost: JobDetailModelCost
    erasureWarning: NotRequired[str]


class ModelListResult(TypedDict):
    models: List[ModelSummary]


class ModelDetailCheckpoints(JobCurveResultRoundsFederation):
    id: str
    round: int
    hash: str
    best: NotRequired[Literal[True]]


class ModelDetailPersonalPersonal(TypedDict):
    loss: float
    accuracy: float
    error: NotRequired[float]


class ModelDetailPersonalMeasuredPersonal(TypedDict):
    loss: NotRequired[float]
    accuracy: NotRequired[float]
    error: NotRequired[float]


class ModelDetailPersonalMeasured(TypedDict):
    personal: ModelDetailPersonalMeasuredPersonal
    common: NotRequired[ModelDetailPersonalMeasuredPersonal]


class ModelDetailPersonal(TypedDict):
    id: str
    rounds: NotRequired[int]
    records: NotRequired[int]
    personal: NotRequired[ModelDetailPersonalPersonal]
    common: NotRequired[ModelDetailPersonalPersonal]
    measured: NotRequired[ModelDetailPersonalMeasured]


class ModelDetail(ModelSummary):
    checkpoints: NotRequired[List[ModelDetailCheckpoints]]
    architecture: dict[str, Any]
    records: NotRequired[dict[str, Any]]
    task: NotRequired[Literal["classification", "regression", "survival"]]
    card: str
    signature: NotRequired[FederationSignature]
    formats: List[Literal["onnx", "tfjs", "safetensors", "xgboost"]]
    qualityWarnings: NotRequired[List[str]]
    versionWarning: NotRequired[str]
    unfinishedWarning: NotRequired[str]
    personal: NotRequired[ModelDetailPersonal]


class ImportedModel(TypedDict):
    hash: str
    parameterCount: int
    features: int
    task: Literal["regression", "binary", "multiclass"]
    model: dict[str, Any]
    data: NotRequired[dict[str, Any]]
    warning: NotRequired[str]


class ModelFile(TypedDict):
    name: str
    mediaType: str
    sizeBytes: int
    sha256: str
    path: str


class ModelExportResult(TypedDict):
    model: str
    format: Literal["onnx", "tfjs", "safetensors", "xgboost"]
    files: List[ModelFile]
    erasureWarning: NotRequired[str]
    unfinishedWarning: NotRequired[str]
    versionWarning: NotRequired[str]


class ModelPredictResultInputGaps(TypedDict):
    column: str
    unknown: int
    unreadable: int
    missing: int
    learned: NotRequired[int]


class ModelPredictResult(TypedDict):
    names: NotRequired[List[str]]
    outputs: List[List[float]]
    horizons: NotRequired[List[float]]
    unpredicted: NotRequired[int]
    classes: NotRequired[List[Any]]
    outsideCohort: NotRequired[int]
    inputGaps: NotRequired[List[ModelPredictResultInputGaps]]
    inputWarning: NotRequired[str]
    warning: NotRequired[str]
    erasureWarning: NotRequired[str]
    unfinishedWarning: NotRequired[str]
    versionWarning: NotRequired[str]


class ModelEvaluateBy21(TypedDict):
    column: str
    categories: List[str | float]


class ModelEvaluateBy22(TypedDict):
    column: str
    edges: List[float]


class ModelEvaluateResultMeasuresAccuracy(TypedDict):
    value: float
    interval: List[float]


class ModelEvaluateResultMeasures(TypedDict):
    accuracy: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    auc: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    f1: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    calibrationError: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    meanAbsoluteError: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    rootMeanSquaredError: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    r2: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    concordance: NotRequired[ModelEvaluateResultMeasuresAccuracy]


class ModelEvaluateResultGroupsEachMeasures(TypedDict):
    accuracy: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    auc: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    logLoss: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    r2: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    concordance: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    positiveRate: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    truePositiveRate: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    falsePositiveRate: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    meanAbsoluteError: NotRequired[ModelEvaluateResultMeasuresAccuracy]


class ModelEvaluateResultGroupsEach(TypedDict):
    name: str
    records: int
    measures: ModelEvaluateResultGroupsEachMeasures


class ModelEvaluateResultGroups(TypedDict):
    each: List[ModelEvaluateResultGroupsEach]
    gaps: ModelEvaluateResultGroupsEachMeasures


class ModelEvaluateResultDistance(TypedDict):
    outputDistance: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    disagreement: NotRequired[ModelEvaluateResultMeasuresAccuracy]
    accuracyLost: NotRequired[ModelEvaluateResultMeasuresAccuracy]


class ModelEvaluateResultPerformanceMeasuresConcordance(TypedDict):
    value: float
    interval: List[float]
    standardError: float


class ModelEvaluateResultPerformanceMeasures(TypedDict):
    concordance: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]
    auc: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]
    r2: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]
    calibrationIntercept: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]
    calibrationSlope: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]
    meanPredicted: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]
    meanObserved: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]
    brier: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]
    logLoss: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]
    accuracy: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]
    meanAbsoluteError: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]
    rootMeanSquaredError: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]


class ModelEvaluateResultPerformanceCalibration(TypedDict):
    records: float
    predicted: float
    observed: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]


class ModelEvaluateResultPerformanceThresholds(TypedDict):
    threshold: float
    positiveRate: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]
    sensitivity: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]
    specificity: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]
    positivePredictiveValue: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]
    negativePredictiveValue: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]


class ModelEvaluateResultPerformanceDecisionCurve(TypedDict):
    threshold: float
    netBenefit: ModelEvaluateResultPerformanceMeasuresConcordance
    treatAll: float


class ModelEvaluateResultPerformanceClasses(TypedDict):
    name: str
    events: int
    measures: ModelEvaluateResultPerformanceMeasures
    calibration: List[ModelEvaluateResultPerformanceCalibration]
    thresholds: List[ModelEvaluateResultPerformanceThresholds]


class ModelEvaluateResultPerformanceHorizons(TypedDict):
    time: float
    events: int
    eventFree: int
    measures: ModelEvaluateResultPerformanceMeasures
    calibration: List[ModelEvaluateResultPerformanceCalibration]


class ModelEvaluateResultPerformanceGroupsComparisonMeasuresConcordance(TypedDict):
    model: float
    other: float
    gain: NotRequired[ModelEvaluateResultPerformanceMeasuresConcordance]


class ModelEvaluateResultPerformanceGroupsComparisonMeasures(TypedDict):
    concordance: NotRequired[ModelEvaluateResultPerformanceGroupsComparisonMeasuresConcordance]
    auc: NotRequired[ModelEvaluateResultPerformanceGroupsComparisonMeasuresConcordance]
    r2: NotRequired[ModelEvaluateResultPerformanceGroupsComparisonMeasuresConcordance]
    brier: NotRequired[ModelEvaluateResultPerformanceGroupsComparisonMeasuresConcordance]
    logLoss: NotRequired[ModelEvaluateResultPerformanceGroupsComparisonMeasuresConcordance]
    meanAbsoluteError: NotRequired[ModelEvaluateResultPerformanceGroupsComparisonMeasuresConcordance]
    rootMeanSquaredError: NotRequired[ModelEvaluateResultPerformanceGroupsComparisonMeasuresConcordance]


class ModelEvaluateResultPerformanceGroupsComparisonHorizons(TypedDict):
    time: float
    measures: ModelEvaluateResultPerformanceGroupsComparisonMeasures


class ModelEvaluateResultPerformanceGroupsComparison(TypedDict):
    measures: ModelEvaluateResultPerformanceGroupsComparisonMeasures
    horizons: NotRequired[List[ModelEvaluateResultPerformanceGroupsComparisonHorizons]]


class ModelEvaluateResultComparisonOther(TypedDict):
    records: int
    persons: NotRequired[int]
    events: NotRequired[int]
    measures: ModelEvaluateResultPerformanceMeasures
    calibration: NotRequired[List[ModelEvaluateResultPerformanceCalibration]]
    thresholds: NotRequired[List[ModelEvaluateResultPerformanceThresholds]]
    decisionCurve: NotRequired[List[ModelEvaluateResultPerformanceDecisionCurve]]
    classes: NotRequired[List[ModelEvaluateResultPerformanceClasses]]
    horizons: NotRequired[List[ModelEvaluateResultPerformanceHorizons]]


class ModelEvaluateResultPerformanceGroups(ModelEvaluateResultComparisonOther):
    name: str
    comparison: NotRequired[ModelEvaluateResultPerformanceGroupsComparison]


class ModelEvaluateResultPerformance(ModelEvaluateResultComparisonOther):
    task: Literal["classification", "regression", "survival"]
    positiveClass: NotRequired[str]
    weights: NotRequired[Literal["persons", "rows"]]
    groups: NotRequired[List[ModelEvaluateResultPerformanceGroups]]
    ungrouped: NotRequired[int]


class ModelEvaluateResultComparisonDecisionCurve(TypedDict):
    threshold: float
    model: float
    other: float
    treatAll: float


class ModelEvaluateResultComparison(TypedDict):
    against: Literal["own", "column", "model"]
    name: NotRequired[str]
    learner: NotRequired[Literal["constant", "ridge regression", "boosted trees"]]
    trainingRows: NotRequired[int]
    records: int
    measures: ModelEvaluateResultPerformanceGroupsComparisonMeasures
    horizons: NotRequired[List[ModelEvaluateResultPerformanceGroupsComparisonHorizons]]
    decisionCurve: NotRequired[List[ModelEvaluateResultComparisonDecisionCurve]]
    other: ModelEvaluateResultComparisonOther
    verdict: Literal["better", "worse", "too_few_records"]
    summary: str
    notes: List[str]


class ModelWarnings(TypedDict):
    erasureWarning: NotRequired[str]
    unfinishedWarning: NotRequired[str]
    versionWarning: NotRequired[str]


class ModelEvaluateResult(TypedDict):
    model: str
    dataset: str
    unit: NotRequired[Literal["person"]]
    records: int
    apparent: NotRequired[Literal[True]]
    testedFit: NotRequired[Literal[True]]
    notes: NotRequired[List[str]]
    released: NotRequired[Literal[True]]
    errorCap: NotRequired[float]
    measures: ModelEvaluateResultMeasures
    groups: NotRequired[ModelEvaluateResultGroups]
    distance: NotRequired[ModelEvaluateResultDistance]
    performance: NotRequired[ModelEvaluateResultPerformance]
    comparison: NotRequired[ModelEvaluateResultComparison]
    erasureWarning: NotRequired[str]
    unfinishedWarning: NotRequired[str]
    versionWarning: NotRequired[str]
    against: NotRequired[ModelWarnings]


class ModelValidateResultExcluded(TypedDict):
    outsideCohort: int
    notSelected: int
    noPrediction: int
    noLabel: int
    noComparison: NotRequired[int]


class ModelValidateExternalResult(ModelEvaluateResultPerformance):
    model: str
    rows: int
    excluded: ModelValidateResultExcluded
    comparison: NotRequired[ModelEvaluateResultComparison]
    overlapsTraining: NotRequired[bool]
    warnings: List[SubmittedJobCannotRun]
    notes: List[str]


class ModelValidateResult(ModelValidateExternalResult):
    erasureWarning: NotRequired[str]
    unfinishedWarning: NotRequired[str]
    versionWarning: NotRequired[str]
    against: NotRequired[ModelWarnings]
    report: NotRequired[JobReportResult]


class ModelProposeValidationCoefficients(TypedDict):
    family: Literal["linear", "logistic", "cox"]
    formula: str
    reference: NotRequired[dict[str, str | float | bool]]
    intercept: NotRequired[float]
    terms: dict[str, float]
    baselineSurvival: NotRequired[dict[str, float]]
    center: NotRequired[float]


class ModelProposeValidationFile(TypedDict):
    path: str
    sheet: NotRequired[str]
    decimal: NotRequired[Literal["point", "comma"]]
    dateFormat: NotRequired[str]
    missingValues: NotRequired[List[Any] | Any]
    formats: NotRequired[dict[str, DataAddFormatsValue]]
    encoding: NotRequired[str]
    layout: NotRequired[List[Literal["row-names", "trailing-separator", "literal-quotes"]]]
    stream: NotRequired[bool]
    statement: NotRequired[DataAddStatement]
    mapping: NotRequired[dict[str, Any]]
    acceptMapping: NotRequired[bool]
    answers: NotRequired[dict[str, str]]
    strict: NotRequired[bool]
    person: NotRequired[Literal[False]]
    accept: NotRequired[bool]


class ModelProposeValidationResult(JobSummary):
    warnings: NotRequired[List[str]]


class MlflowStatusResultJobs(TypedDict):
    job: str
    name: str
    state: Literal["sent", "pending", "retrying", "withheld"]
    rounds: int
    run: NotRequired[str]
    model: NotRequired[str]
    reason: NotRequired[str]


class MlflowStatusResult(TypedDict):
    url: str
    experiment: str
    jobs: List[MlflowStatusResultJobs]


class MlflowTestResult(TypedDict):
    experiment: str


class TrainerAddStart(TypedDict):
    command: List[str]
    directory: str


class TrainerViewStart(TypedDict):
    command: List[str]
    directory: str


class TrainerViewRemote(TypedDict):
    dataset: str
    tokenId: str
    createdAt: str
    expiresAt: str
    address: NotRequired[str]


class TrainerView(TypedDict):
    name: str
    folder: str
    bundle: NotRequired[Literal[True]]
    code: str
    addedAt: str
    start: NotRequired[TrainerViewStart]
    attached: bool
    loadingSince: NotRequired[str]
    remote: NotRequired[TrainerViewRemote]
    records: NotRequired[int]
    unit: NotRequired[Literal["record", "person"]]
    model: NotRequired[dict[str, Any]]
    learningRateFactors: NotRequired[dict[str, float]]


class TrainerListResult(TypedDict):
    trainers: List[TrainerView]


class TrainerCheckResult(TypedDict):
    norm: float
    largest: float


class TrainerTrialResult(TypedDict):
    seconds: float
    weight: float
    metrics: List[str]
    timeoutSeconds: NotRequired[float]
    restarts: bool


class TrainerApproveResult(TypedDict):
    name: str
    code: str


class TrainerLogResult(TypedDict):
    text: str


class TrainerCredentials(TypedDict):
    version: Literal[1]
    trainer: str
    dataset: str
    url: str
    token: str
    certificates: NotRequired[str]
    serverName: NotRequired[str]


class TrainerGrantResult(TypedDict):
    credentials: TrainerCredentials
    view: TrainerView


class OpeningRequestCapsule(TypedDict):
    element: str
    second: str
    proof: str


class OpeningRequestResultFiles(TypedDict):
    name: str
    sizeBytes: int


class OpeningRequestResultRefused(TypedDict):
    peer: str
    organization: str
    reason: str


class OpeningRequestResult(TypedDict):
    id: str
    files: List[OpeningRequestResultFiles]
    sealedAt: str
    note: NotRequired[str]
    state: Literal["waiting", "open", "refused"]
    reason: NotRequired[str]
    needed: int
    agreed: List[DataSchemaResultPublishers]
    waiting: List[DataSchemaResultPublishers]
    refused: List[OpeningRequestResultRefused]
    key: NotRequired[str]


class OpeningListResultWaiting(TypedDict):
    id: str
    asker: str
    organization: str
    files: List[OpeningRequestResultFiles]
    sealedAt: str
    note: NotRequired[str]


class OpeningListResult(TypedDict):
    own: List[OpeningRequestResult]
    waiting: List[OpeningListResultWaiting]


class OpeningLogResultUses(TypedDict):
    at: str
    kind: Literal["signature", "opening"]
    id: str
    asker: str
    organization: str
    subject: str
    by: str


class OpeningLogResult(TypedDict):
    uses: List[OpeningLogResultUses]


class InboxListResultRequests(TypedDict):
    id: str
    kind: Literal["job", "continuation", "charter", "opening", "code"]
    title: str
    askedBy: str
    askedAt: NotRequired[str]
    expiresAt: NotRequired[str]
    summary: str


class InboxListResult(TypedDict):
    requests: List[InboxListResultRequests]


class InboxShowResultBrief(TypedDict):
    name: str
    text: str
    isQuoted: NotRequired[Literal[True]]


class InboxShowResultColumns(TypedDict):
    name: str
    description: NotRequired[str]
    holds: str


class InboxShowResultDerivedColumns(TypedDict):
    name: str
    expression: str


class InboxShowResultFacts(TypedDict):
    name: str
    text: str


class InboxShowResultTrial(TypedDict):
    state: Literal["clear", "flagged", "running"]
    summary: str
    findings: List[str]
    withheld: NotRequired[List[int]]


class InboxShowResultDecisions(TypedDict):
    peer: str
    organization: str
    decision: Literal["pending", "accepted", "rejected"]
    reason: NotRequired[str]
    self: bool


class CodeReviewFiles(TypedDict):
    path: str
    change: Literal["added", "changed", "removed", "same"]
    sizeBytes: int
    text: str
    difference: str


class CodeReview(TypedDict):
    trainer: str
    code: str
    request: NotRequired[str]
    previous: NotRequired[str]
    files: List[CodeReviewFiles]


class InboxShowResult(InboxListResultRequests):
    brief: NotRequired[List[InboxShowResultBrief]]
    columns: NotRequired[List[InboxShowResultColumns]]
    derivedColumns: NotRequired[List[InboxShowResultDerivedColumns]]
    facts: List[InboxShowResultFacts]
    stated: List[InboxShowResultFacts]
    warnings: List[str]
    trial: NotRequired[InboxShowResultTrial]
    needsFile: NotRequired[Literal[True]]
    differences: NotRequired[List[RuleChange]]
    disclosure: NotRequired[SubmittedJobDisclosure]
    refusal: NotRequired[str]
    budget: NotRequired[JobCheckResultCostBudget]
    decisions: List[InboxShowResultDecisions]
    code: NotRequired[CodeReview]
    spec: NotRequired[dict[str, Any]]


class InboxForecastResult(TypedDict):
    forecast: NotRequired[JobPlanForecast]
    noForecast: NotRequired[str]


class ApprovalGrantResultLimits(TypedDict):
    epsilon: float
    delta: float
    exactAnalyses: int


class ApprovalGrantResultJobs(TypedDict):
    id: str
    name: NotRequired[str]
    submitter: NotRequired[str]
    state: NotRequired[Literal["proposed", "queued", "running", "waiting", "completed", "failed", "aborted", "rejected", "expired", "missed"]]
    share: ApprovalGrantResultLimits


class ApprovalListResultApprovals(TypedDict):
    id: str
    purpose: str
    state: Literal["active", "expired", "revoked", "dataset_removed", "node_restored"]
    members: List[DataSchemaResultPublishers]
    dataset: str
    columns: Literal["all"] | List[str]
    techniques: List[str]
    until: str
    limits: ApprovalGrantResultLimits
    used: ApprovalGrantResultLimits
    left: ApprovalGrantResultLimits
    grantedBy: str
    grantedAt: str
    revokedBy: NotRequired[str]
    revokedAt: NotRequired[str]


class ApprovalGrantResult(ApprovalListResultApprovals):
    jobs: List[ApprovalGrantResultJobs]
    notices: List[str]


class ApprovalListResult(TypedDict):
    approvals: List[ApprovalListResultApprovals]


class ApprovalChoicesResultDatasets(TypedDict):
    name: str
    columns: List[str]


class ApprovalChoicesResultDraft(TypedDict):
    purpose: str
    members: List[str]
    dataset: str
    columns: Literal["all"] | List[str]
    techniques: List[str]
    share: ApprovalGrantResultLimits


class ApprovalChoicesResult(TypedDict):
    members: List[DataSchemaResultPublishers]
    datasets: List[ApprovalChoicesResultDatasets]
    techniques: List[str]
    draft: NotRequired[ApprovalChoicesResultDraft]


class LocalAnswerCharged(TypedDict):
    epsilon: float
    delta: float


class LocalAnswer(TypedDict):
    id: str
    answer: dict[str, Any]
    charged: LocalAnswerCharged
    deliveries: NotRequired[DataExtendReplace]


class LocalReleaseAnswers(TypedDict):
    kind: str
    answer: Any
    error95: float


class LocalReleasePerson(TypedDict):
    rowsPerPerson: int
    sitesPerPerson: int


class LocalRelease(TypedDict):
    id: str
    answers: List[LocalReleaseAnswers]
    person: NotRequired[LocalReleasePerson]
    warnings: NotRequired[List[SubmittedJobCannotRun]]
    charged: LocalAnswerCharged
    deliveries: NotRequired[DataExtendReplace]


class TrainPlanResult(SubmittedJobPlan):
    schema: dict[str, Any]
    warnings: List[str]


class TrainStartFileEmbedded1Encoder(TypedDict):
    name: str
    sha256: str


class TrainStartFileEmbedded1(TypedDict):
    kind: Literal["text"]
    description: NotRequired[str]
    encoder: NotRequired[TrainStartFileEmbedded1Encoder]
    width: NotRequired[int]
    version: NotRequired[Literal[2]]
    missingValues: NotRequired[List[Any] | Any]
    name: str


class TrainStartFileEmbedded2(TypedDict):
    kind: Literal["image"]
    description: NotRequired[str]
    encoder: TrainStartFileEmbedded1Encoder
    width: int
    pixels: int
    version: NotRequired[Literal[2]]
    missingValues: NotRequired[List[Any] | Any]
    name: str


class TrainStartFile(TypedDict):
    path: str
    name: NotRequired[str]
    schema: NotRequired[str | dict[str, Any]]
    mapping: NotRequired[str]
    schemaName: NotRequired[str]
    mappingName: NotRequired[str]
    person: NotRequired[str | Literal[False]]
    bounds: NotRequired[List[str]]
    categories: NotRequired[List[str]]
    ignore: NotRequired[List[str]]
    embedded: NotRequired[List[TrainStartFileEmbedded1 | TrainStartFileEmbedded2]]
    sheet: NotRequired[str]
    headerLine: NotRequired[int]
    stream: NotRequired[bool]
    decimal: NotRequired[Literal["point", "comma"]]
    dateFormat: NotRequired[str]
    missingValues: NotRequired[List[Any] | Any]
    formats: NotRequired[dict[str, DataAddFormatsValue]]
    encoding: NotRequired[str]
    layout: NotRequired[List[Literal["row-names", "trailing-separator", "literal-quotes"]]]
    statement: NotRequired[DataAddStatement]
    accept: NotRequired[bool]


class TrainStartResultSpent(TypedDict):
    description: float
    size: float
    training: float


class TrainStartResultPausedStep1(TypedDict):
    kind: Literal["header"]
    line: int
    names: List[str]


class TrainStartResultPausedStep2(TypedDict):
    kind: Literal["format"]
    fileFormats: List[DatasetDetailDeliveriesFileFormats]
    names: NotRequired[List[str]]


class TrainStartResultPausedStep3(TypedDict):
    kind: Literal["reading"]
    dataset: str


class TrainStartResultPausedStep4(TypedDict):
    kind: Literal["grounds"]
    dataset: str


class TrainStartResultPausedStep5(TypedDict):
    kind: Literal["rows"]
    warnings: List[str]
    isQuestion: bool


class TrainStartResultPausedStep6(TypedDict):
    kind: Literal["charge"]
    part: Literal["description", "size", "training"]
    columns: NotRequired[int]


class TrainStartResultPausedStep7(TypedDict):
    kind: Literal["proposal"]
    columns: List[InboxShowResultFacts]
    isExact: bool
    warnings: List[str]


class TrainStartResultPaused(TypedDict):
    run: str
    step: TrainStartResultPausedStep1 | TrainStartResultPausedStep2 | TrainStartResultPausedStep3 | TrainStartResultPausedStep4 | TrainStartResultPausedStep5 | TrainStartResultPausedStep6 | TrainStartResultPausedStep7


class TrainStartResultStarted(TypedDict):
    job: str
    dataset: str
    plan: TrainPlanResult
    epsilonBefore: float
    cohortSize: NotRequired[int]


class TrainProgressResult(TypedDict):
    name: str
    dataset: str
    measurement: NotRequired[str]
    measurementEpsilon: float
    isMeasured: bool
    training: NotRequired[str]
    plan: NotRequired[SubmittedJobPlan]
    problem: NotRequired[str]
    warnings: List[str]


class TrainStartResultProposed(TrainProgressResult):
    earlier: NotRequired[Literal["same", "measured"]]
    notices: List[str]


class TrainStartResultDelivered(TypedDict):
    warnings: List[str]
    mismatches: NotRequired[List[DataMatchResultMismatches]]
    mapping: NotRequired[dict[str, Any]]
    delivery: NotRequired[JobFileResultDelivery]


class TrainStartResult(TypedDict):
    spent: TrainStartResultSpent
    paused: NotRequired[TrainStartResultPaused]
    started: NotRequired[TrainStartResultStarted]
    proposed: NotRequired[TrainStartResultProposed]
    delivered: NotRequired[TrainStartResultDelivered]


class TrainChoicesResultChoices(TypedDict):
    data: str
    epsilon: NotRequired[float]
    label: NotRequired[str]
    federation: NotRequired[bool]
    delta: NotRequired[float]
    model: NotRequired[Literal["additive", "linear_regression", "logistic_regression", "softmax_regression", "multilayer_perceptron", "explainable_boosting", "boosted_trees"]]
    hidden: NotRequired[float]
    format: NotRequired[Literal["onnx", "tfjs", "safetensors", "xgboost"]]
    where: NotRequired[List[str]]
    derive: NotRequired[List[str]]
    features: NotRequired[List[str]]
    rounds: NotRequired[int]
    rowsPerPerson: NotRequired[int]
    sitesPerPerson: NotRequired[int]
    waitFor: NotRequired[str | List[str]]
    name: NotRequired[str]
    exact: NotRequired[bool]
    time: NotRequired[str]
    event: NotRequired[str]
    horizons: NotRequired[List[float]]
    leaveSitesOut: NotRequired[bool]
    expectedRecords: NotRequired[int]


class TrainChoicesResult(TypedDict):
    choices: TrainChoicesResultChoices
    grownFile: NotRequired[str]


class TrainOpenFileMapping(TypedDict):
    ignore: List[str]


class TrainOpenFile(TypedDict):
    path: str
    header: List[str]
    label: NotRequired[str]
    person: NotRequired[str | Literal[False]]
    stream: NotRequired[bool]
    decimal: NotRequired[Literal["point", "comma"]]
    encoding: NotRequired[str]
    layout: NotRequired[List[Literal["row-names", "trailing-separator", "literal-quotes"]]]
    mapping: NotRequired[TrainOpenFileMapping]
    sheet: NotRequired[str]


class TrainOpenResultFilter(TypedDict):
    epsilonLimit: float
    deltaLimit: float
    weights: Literal["peaked", "broad"]


class TrainOpenResultMeasurements(TypedDict):
    release: str
    noiseMultiplier: float
    epsilon: float
    delta: float
    slackDelta: float


class TrainOpenResult(TypedDict):
    publicTrainingRows: int
    filter: TrainOpenResultFilter
    hasCapacity: bool
    measurements: List[TrainOpenResultMeasurements]
    warnings: List[str]


class TrainCheckMeasurement(TypedDict):
    noiseMultiplier: float
    selectionDelta: float


class TrainChargeResult(TypedDict):
    release: str


class TrainOutlineResult(TypedDict):
    schema: dict[str, Any]
    columns: List[InboxShowResultFacts]
    warnings: List[str]


class BudgetByUnit(TypedDict):
    unit: Literal["record", "person", "organization"]
    epsilon: NotRequired[float]


class BudgetPeriod(TypedDict):
    number: int
    startedAt: str
    endsAt: NotRequired[str]


class BudgetFrozenBy(TypedDict):
    account: str
    reason: str


class BudgetAnalysts(TypedDict):
    analyst: str
    name: NotRequired[str]
    epsilon: float
    epsilonSpent: NotRequired[float]


class BudgetDeliveries(TypedDict):
    account: int
    epsilonSpent: NotRequired[float]
    epsilonRemaining: float


class BudgetCharges(TypedDict):
    at: str
    job: str
    round: NotRequired[int]
    mechanism: str
    partition: Literal["train", "heldOut"]
    unit: NotRequired[Literal["record", "person", "organization"]]
    sitesPerPerson: NotRequired[int]
    state: Literal["released", "refunded", "held"]
    analyst: NotRequired[str]
    deliveries: NotRequired[List[int]]
    epsilonAfter: NotRequired[float]


class BudgetChanges(TypedDict):
    at: str
    by: str
    change: str


class BudgetAccount(TypedDict):
    account: str
    kind: Literal["federation", "organization", "unit", "dataset", "job"]
    parent: NotRequired[str]
    sharedBy: NotRequired[List[str]]
    epsilon: float
    delta: float
    composition: Literal["adaptive", "planned"]
    children: Literal["sequential", "disjoint"]
    unit: NotRequired[Literal["record", "person", "mixed"]]
    sitesPerPerson: NotRequired[int]
    requiredUnit: NotRequired[Literal["person"]]
    byUnit: NotRequired[List[BudgetByUnit]]
    epsilonSpent: NotRequired[float]
    method: str
    epsilonDelegated: float
    epsilonRemaining: float
    epsilonLifetime: NotRequired[float]
    exactResults: NotRequired[int]
    period: BudgetPeriod
    delegated: bool
    frozen: NotRequired[str]
    frozenBy: NotRequired[BudgetFrozenBy]
    unattributed: NotRequired[List[str]]
    expiresAt: NotRequired[str]
    analysts: List[BudgetAnalysts]
    openedAt: str
    deliveries: NotRequired[List[BudgetDeliveries]]


class Budget(BudgetAccount):
    dataset: str
    epsilonPlanned: NotRequired[float]
    chargeCount: int
    olderCharges: NotRequired[int]
    charges: List[BudgetCharges]
    unaffordableJobs: NotRequired[List[str]]
    changes: NotRequired[List[BudgetChanges]]


class BudgetShowResult(TypedDict):
    budgets: List[Budget]


class BudgetTreeResult(TypedDict):
    accounts: List[BudgetAccount]
    notes: NotRequired[List[str]]


class BudgetTransferResult(TypedDict):
    accounts: List[BudgetAccount]


class UnfrozenAccountMissedRequest(TypedDict):
    id: str
    state: Literal["undelivered", "delivered", "refused", "expired"]
    detail: str
    remedy: str


class UnfrozenAccountMissedMembers(TypedDict):
    peer: str
    organization: str
    reported: bool
    remark: NotRequired[str]


class UnfrozenAccountMissedJobs(TypedDict):
    id: str
    createdAt: str
    name: NotRequired[str]
    dataset: NotRequired[str]
    epsilon: NotRequired[float]
    delta: NotRequired[float]
    begunBeforeBackup: NotRequired[bool]
    exact: NotRequired[bool]
    keysQueried: NotRequired[int]
    charged: bool
    problem: NotRequired[str]


class UnfrozenAccountMissedUnattributedJobs(TypedDict):
    id: str
    createdAt: str
    epsilon: NotRequired[float]
    delta: NotRequired[float]
    exact: NotRequired[bool]
    name: str
    submitter: str
    columns: List[str]


class UnfrozenAccountMissedUnattributed(TypedDict):
    dataset: str
    account: str
    reused: bool
    jobs: List[UnfrozenAccountMissedUnattributedJobs]


class UnfrozenAccountMissed(TypedDict):
    stage: Literal["none", "awaiting_seat", "collecting", "collected"]
    request: NotRequired[UnfrozenAccountMissedRequest]
    takenAt: NotRequired[str]
    frozen: List[str]
    members: List[UnfrozenAccountMissedMembers]
    jobs: List[UnfrozenAccountMissedJobs]
    unregistered: List[str]
    schemas: List[str]
    unattributed: NotRequired[List[UnfrozenAccountMissedUnattributed]]
    withoutToken: NotRequired[List[UnfrozenAccountMissedUnattributedJobs]]


class UnfrozenAccount(BudgetAccount):
    notice: NotRequired[str]
    missed: NotRequired[UnfrozenAccountMissed]


class BudgetReportRows(TypedDict):
    dataset: str
    job: str
    spender: NotRequired[str]
    purpose: NotRequired[str]
    mechanism: str
    partition: Literal["train", "heldOut"]
    unit: NotRequired[Literal["record", "person", "organization"]]
    charges: int
    released: int
    held: int
    refunded: int
    firstAt: str
    lastAt: str
    epsilon: NotRequired[float]
    method: str
    delta: float
    executions: int
    durationMs: NotRequired[float]
    metrics: dict[str, Any]


class BudgetReportTotals(TypedDict):
    dataset: str
    unit: NotRequired[Literal["record", "person", "mixed"]]
    epsilonSpent: NotRequired[float]
    method: str
    epsilonPlanned: NotRequired[float]
    delta: float


class BudgetReport(TypedDict):
    rows: List[BudgetReportRows]
    totals: List[BudgetReportTotals]


class StatedBudgetStatementEntries(TypedDict):
    job: NotRequired[str]
    part: NotRequired[Literal["train", "heldOut"]]
    charges: int
    firstAt: str
    lastAt: str
    extraDelta: float
    commitment: str


class StatedBudgetStatement(TypedDict):
    organization: str
    account: str
    since: str
    madeAt: str
    unit: NotRequired[Literal["person", "mixed"]]
    sitesPerPerson: NotRequired[int]
    ceiling: float
    delta: float
    reference: Any
    constant: int
    limit: str
    entries: List[StatedBudgetStatementEntries]


class StatedBudgetShownEvents(TypedDict):
    event: Any
    count: int


class StatedBudgetShown(TypedDict):
    entry: int
    units: int
    blinding: str
    events: List[StatedBudgetShownEvents]


class StatedBudgetOpeningsEntries(TypedDict):
    units: int
    blinding: str


class StatedBudgetOpenings(TypedDict):
    entries: List[StatedBudgetOpeningsEntries]
    limit: StatedBudgetOpeningsEntries


class StatedBudget(TypedDict):
    statement: StatedBudgetStatement
    signature: str
    shown: List[StatedBudgetShown]
    openings: StatedBudgetOpenings


class BudgetTime(TypedDict):
    clock: str
    trusted: str
    jumped: bool


class BudgetAuditCharges(TypedDict):
    total: int
    released: int
    refunded: int
    wasted: int
    open: int


class BudgetAuditDifferences(TypedDict):
    code: str
    message: str
    jobId: NotRequired[str]
    round: NotRequired[int]
    chargeId: NotRequired[str]


class BudgetAudit(TypedDict):
    charges: BudgetAuditCharges
    releases: int
    deadAttempts: int
    executions: int
    differences: List[BudgetAuditDifferences]
    overdrawn: List[str]
    notices: NotRequired[List[str]]


class AuditEntriesResultEntries(TypedDict):
    index: int
    time: str
    type: str
    actor: NotRequired[str]
    job: NotRequired[str]
    dataset: NotRequired[str]
    facts: dict[str, Any]
    salt: str


class AuditEntriesResult(TypedDict):
    entries: List[AuditEntriesResultEntries]
    next: int
    size: int


class AuditShowResult(TypedDict):
    entry: AuditEntriesResultEntries
    leafHash: str


class AuditCheckpointResult(TypedDict):
    size: int
    note: str
    cosignatures: int
    required: int


class AuditPolicyResult(TypedDict):
    policy: str


class AuditWitnessesResultLogsAlarm(TypedDict):
    reason: Literal["split_view", "rollback", "fork"]
    message: str
    remedy: str
    at: str
    known: str
    shown: str
    logKeys: List[str]


class AuditWitnessesResultLogs(TypedDict):
    peer: str
    organization: str
    self: bool
    member: bool
    cosignedSize: int
    alarm: NotRequired[AuditWitnessesResultLogsAlarm]


class AuditWitnessesResult(TypedDict):
    size: int
    signedSize: int
    required: int
    logs: List[AuditWitnessesResultLogs]


class AuditExportResult(TypedDict):
    header: str
    to: int
    checkpoint: AuditCheckpointResult


class AuditLeavesResult(TypedDict):
    lines: str
    next: int


class AuditProveResult(TypedDict):
    proof: str
    checkpoint: AuditCheckpointResult


class AuditVerifyResult(TypedDict):
    holds: bool
    size: int
    checkpoints: int
    flaw: NotRequired[SubmittedJobCannotRun]


class AuditChecksResultChecksProgress(TypedDict):
    done: int
    total: int


class AuditChecksResultChecks(TypedDict):
    name: Literal["ledger", "log", "controls", "tokens", "connections", "datasets", "clock", "storage", "cryptography"]
    state: Literal["ok", "running", "behind", "failed"]
    problem: NotRequired[str]
    progress: NotRequired[AuditChecksResultChecksProgress]


class AuditChecksResult(TypedDict):
    checks: List[AuditChecksResultChecks]


class PrivacyPlanPhases(TypedDict):
    name: str
    rounds: NotRequired[int]
    samplingProbability: NotRequired[float]
    sensitivity: NotRequired[float]
    weight: NotRequired[float]


class AllocationPhases(TypedDict):
    name: str
    rounds: int
    noiseMultiplier: float
    sigma: float
    epsilonAlone: float


class Allocation(TypedDict):
    phases: List[AllocationPhases]
    epsilon: float
    delta: float
    loss: float


class Cost(TypedDict):
    before: float
    after: float
    cost: float
    delta: NotRequired[float]
    fits: bool
    largestRounds: int


class ForecastViewCourse(TypedDict):
    at: str
    epsilon: float


class ForecastView(TypedDict):
    epsilonLimit: float
    epsilonSpent: float
    delta: NotRequired[float]
    recentCharges: int
    exhaustedAt: NotRequired[str]
    course: List[ForecastViewCourse]


class ExhaustionAccounts(TypedDict):
    account: str
    exhaustedAt: str
    limitedBy: NotRequired[str]


class Exhaustion(TypedDict):
    accounts: List[ExhaustionAccounts]


class PrivacyOptimizeClipping(TypedDict):
    norm: float
    signal: float


class OptimizationBest(TypedDict):
    samplingProbability: float
    rounds: int
    clippingNorm: float
    noiseMultiplier: float
    noiseToSignal: float


class OptimizationWouldMeet(TypedDict):
    records: int
    epsilon: NotRequired[float]


class OptimizationFrontier(OptimizationBest):
    epsilon: float


class Optimization(TypedDict):
    best: OptimizationBest
    meetsLimit: bool
    excess: float
    wouldMeet: NotRequired[OptimizationWouldMeet]
    frontier: List[OptimizationFrontier]


class AuditViewCeiling(TypedDict):
    epsilonLower: float
    oneRunEpsilon: float
    gaussianEpsilon: NotRequired[float]


class AuditViewOneRun(TypedDict):
    guesses: int
    correct: int
    epsilonLower: float
    refutesClaim: bool


class AuditViewIndependentTruePositiveRate(TypedDict):
    measured: float
    lower: float
    upper: float


class AuditViewIndependent(TypedDict):
    epsilonLower: float
    gaussianEpsilonLower: float
    refutesClaim: bool
    truePositiveRate: AuditViewIndependentTruePositiveRate
    falsePositiveRate: AuditViewIndependentTruePositiveRate


class AuditView(TypedDict):
    canaries: int
    rounds: int
    significance: float
    delta: float
    claimedEpsilon: float
    epsilonLower: float
    violated: bool
    inconclusive: bool
    ceiling: AuditViewCeiling
    oneRun: AuditViewOneRun
    independent: AuditViewIndependent


ComplianceStatusResultScope = TypedDict("ComplianceStatusResultScope", {
    "job": "NotRequired[str]",
    "account": "NotRequired[str]",
    "federation": "NotRequired[str]",
    "from": "NotRequired[str]",
    "to": "NotRequired[str]",
})


class ComplianceStatusResultIntegrity1(TypedDict):
    verified: Literal[True]


class ComplianceStatusResultIntegrity2(TypedDict):
    verified: Literal[False]
    problem: str


class ComplianceStatusResultOrganization(TypedDict):
    name: str
    country: str
    roles: List[str]
    contact: str


class ComplianceStatusResultExactJobs(TypedDict):
    job: str
    approvedBy: Any
    text: str


class ComplianceStatusResultLawsControlsReferences(TypedDict):
    instrument: str
    provision: str


class ComplianceStatusResultLawsControlsChecks(TypedDict):
    id: str
    evidence: str
    method: Literal["EXAMINE", "TEST"]
    text: str
    outcome: Literal["passed", "failed", "no_evidence"]
    finding: str
    label: str
    remedy: NotRequired[str]
    entries: List[List[int]]


class ComplianceStatusResultLawsControlsAttestationsFiled(TypedDict):
    entry: int
    by: str
    at: str
    role: str
    expiresAt: str
    documentSha256: str
    reference: NotRequired[str]


class ComplianceStatusResultLawsControlsAttestations(TypedDict):
    id: str
    statement: str
    role: str
    standing: Literal["valid", "missing", "expired", "withdrawn"]
    filed: NotRequired[ComplianceStatusResultLawsControlsAttestationsFiled]


class ComplianceStatusResultLawsControlsExclusion(TypedDict):
    entry: int
    by: str
    at: str
    reason: str


class ComplianceStatusResultLawsControls(TypedDict):
    id: str
    law: Literal["gdpr", "hipaa", "ccpa"]
    title: str
    references: List[ComplianceStatusResultLawsControlsReferences]
    requirement: str
    appliesWhen: NotRequired[str]
    notes: NotRequired[str]
    state: Literal["checks_passed", "check_failed", "attestation_missing", "too_little_evidence", "not_applicable"]
    checks: List[ComplianceStatusResultLawsControlsChecks]
    attestations: List[ComplianceStatusResultLawsControlsAttestations]
    exclusion: NotRequired[ComplianceStatusResultLawsControlsExclusion]


class ComplianceStatusResultLaws(TypedDict):
    law: Literal["gdpr", "hipaa", "ccpa"]
    title: str
    catalogVersion: str
    lawStatus: str
    counts: dict[str, int]
    result: str
    controls: List[ComplianceStatusResultLawsControls]


class ComplianceStatusResult(TypedDict):
    scope: ComplianceStatusResultScope
    asOf: str | None
    logSize: int
    integrity: ComplianceStatusResultIntegrity1 | ComplianceStatusResultIntegrity2
    organization: NotRequired[ComplianceStatusResultOrganization]
    exactJobs: List[ComplianceStatusResultExactJobs]
    laws: List[ComplianceStatusResultLaws]


class ComplianceProfileResult(TypedDict):
    entry: int


class ComplianceRecordsResultRecords(TypedDict):
    id: str


class ComplianceRecordsResult(TypedDict):
    records: List[ComplianceRecordsResultRecords]
    next: NotRequired[str]


class ComplianceReportResult(TypedDict):
    name: str
    mediaType: str
    logSize: int
    sha256: str
    base64: str


class RequestOpenResult(TypedDict):
    reference: str
    law: Literal["gdpr", "hipaa", "ccpa"]
    right: Literal["access", "correction", "erasure", "restriction", "portability", "objection", "opt_out", "accounting"]
    provision: str
    dataset: Any
    receivedOn: str
    dueOn: str
    isExtended: bool
    closedOn: Any
    outcome: Literal["fulfilled", "partly_fulfilled", "denied", "no_records", "withdrawn"] | None
    standing: Literal["open", "overdue", "closed_in_time", "closed_late"]
    entries: List[List[int]]


class RequestListResult(TypedDict):
    requests: List[RequestOpenResult]


class ErasureListResultJobsRetraining(TypedDict):
    job: str
    state: str


class ErasureListResultJobs(TypedDict):
    job: str
    name: str
    state: str
    how: Literal["read", "inherited", "unknown_start"]
    through: Any
    model: Any
    heldBy: List[str]
    exportedFiles: int
    retraining: ErasureListResultJobsRetraining | None
    entries: List[List[int]]


class ErasureListResult(TypedDict):
    jobs: List[ErasureListResultJobs]


class ErasureShowResultStops(TypedDict):
    job: str
    name: str


class ErasureShowResultRetrainableRequested(TypedDict):
    by: str
    start: str


class ErasureShowResultRetrainable(TypedDict):
    job: str
    requested: NotRequired[ErasureShowResultRetrainableRequested]


class ErasureShowResult(TypedDict):
    removes: List[str]
    shared: List[str]
    stops: List[ErasureShowResultStops]
    jobs: List[ErasureListResultJobs]
    retrainable: List[ErasureShowResultRetrainable]
    needsSecondPerson: bool


class ErasureOrderResult(TypedDict):
    removed: List[str]
    stopped: List[str]
    jobs: List[ErasureListResultJobs]


class ErasureRetrainResult(TypedDict):
    job: ErasureRetrainResultJob
    withOwnRecords: bool


class AlertListResultAlerts(TypedDict):
    id: str
    rule: str
    severity: Literal["info", "warning", "critical"]
    state: Literal["firing", "resolved"]
    summary: str
    remedy: str
    subject: NotRequired[str]
    labels: dict[str, str]
    entry: NotRequired[int]
    resolvable: bool
    firedAt: str
    resolvedAt: NotRequired[str]


class AlertListResultRoutes(TypedDict):
    name: str
    kind: str
    destination: str
    waiting: int
    undeliverable: int
    lastDeliveredAt: NotRequired[str]
    lastError: NotRequired[str]


class AlertListResult(TypedDict):
    alerts: List[AlertListResultAlerts]
    routes: List[AlertListResultRoutes]


class AlertTestResultRoutes(TypedDict):
    name: str
    delivered: bool
    error: NotRequired[str]


class AlertTestResult(TypedDict):
    routes: List[AlertTestResultRoutes]


class AlertRetryResult(TypedDict):
    waiting: int


class TuningViewChosen(TypedDict):
    index: int
    settings: dict[str, Any]


class TuningView(TypedDict):
    id: str
    dataset: str
    state: Literal["running", "done", "failed"]
    charged: LocalAnswerCharged
    deliveries: NotRequired[DataExtendReplace]
    toldAt: NotRequired[str]
    chosen: NotRequired[TuningViewChosen]
    measure: NotRequired[Literal["auc", "accuracy", "loss"]]
    score: NotRequired[float]
    scoreInterval: NotRequired[List[float]]
    reason: NotRequired[str]


class UploadValidateFile(TypedDict):
    name: str
    base64: str


class UploadValidateResult(ModelValidateExternalResult):
    erasureWarning: NotRequired[str]
    unfinishedWarning: NotRequired[str]
    versionWarning: NotRequired[str]
    against: NotRequired[ModelWarnings]
    report: NotRequired[JobReportResult]


class UploadPredictResult(TypedDict):
    model: str
    rows: int
    csv: str
    warnings: List[SubmittedJobCannotRun]
    erasureWarning: NotRequired[str]
    unfinishedWarning: NotRequired[str]
    versionWarning: NotRequired[str]


class TokenView(TypedDict):
    id: str
    name: str
    role: Literal["admin", "data_scientist", "privacy_officer", "auditor"]
    createdAt: str
    expiresAt: str | None
    revokedAt: str | None


class TokenCreateResultSignIn(TypedDict):
    url: NotRequired[str]


class TokenCreateResult(TypedDict):
    token: str
    view: TokenView
    signIn: NotRequired[TokenCreateResultSignIn]


class TokenListResult(TypedDict):
    tokens: List[TokenView]


class TokenRotateResult1(TypedDict):
    token: str
    view: TokenView


class TokenRotateResult2(TypedDict):
    file: str
    view: TokenView


class DashboardLinkResult(TypedDict):
    url: str
    role: Literal["admin", "data_scientist", "privacy_officer", "auditor"]
    expiresAt: str


class SessionListResultSessions(TypedDict):
    id: str
    actor: str
    identity: str
    role: Literal["admin", "data_scientist", "privacy_officer", "auditor"]
    issuer: NotRequired[str]
    subject: NotRequired[str]
    openedAt: str
    expiresAt: str


class SessionListResult(TypedDict):
    sessions: List[SessionListResultSessions]


class NodeMethods(Group):
    def status(self) -> NodeStatus:
        """Show this node's identity, version, federation and load.

        Roles: admin, data_scientist, privacy_officer, auditor.
        """
        return self._call("node.status", {})

    def doctor(self) -> DoctorReport:
        """Check ports, clock, disk, keys, training backend and the reachability of peers.

        Roles: admin, privacy_officer, auditor.
        """
        return self._call("node.doctor", {})

    def resources(self) -> NodeResourcesResult:
        """Show measurements of this node's disk, clock, worker load, memory and connections.

        Roles: admin, privacy_officer, auditor.
        """
        return self._call("node.resources", {})

    def expiries(self) -> NodeExpiriesResult:
        """List what will soon expire or run out, with the command that fixes each.

        Roles: admin, privacy_officer, auditor.
        """
        return self._call("node.expiries", {})

    def stop(self) -> NodeStopResult:
        """Stop this node gracefully.

        Roles: admin.
        """
        return self._call("node.stop", {})


class AdvisoryMethods(Group):
    def list(self) -> AdvisoryListResult:
        """List the stored results that an earlier version computed.

        Roles: admin, privacy_officer, auditor.
        """
        return self._call("advisory.list", {})


class PeerMethods(Group):
    def list(self) -> PeerListResult:
        """List known peers and their connection state.

        Roles: admin, data_scientist, privacy_officer, auditor.
        """
        return self._call("peer.list", {})

    def test(self, *, ticket: str | None = None) -> PeerTestResult:
        """Test the connections to and from each member, report what blocks them, and draft a request for firewall changes.

        Roles: admin.
        Errors: federation.bad_ticket.
        """
        return self._call("peer.test", {"ticket": ticket})


class DiskMethods(Group):
    def show(self, *, jobs: int | None = None) -> DiskShowResult:
        """Show what uses the data directory's disk, by kind and by job.

        Roles: admin.
        """
        return self._call("disk.show", {"jobs": jobs})

    def free(self, *, jobs: List[str] | None = None, endedBefore: str | None = None, dryRun: bool | None = None) -> DiskFreeResult:
        """Remove the models and round data of ended jobs; their charges and audit entries stay.

        Roles: admin.
        Errors: job.not_found, job.in_use.
        """
        return self._call("disk.free", {"jobs": jobs, "endedBefore": endedBefore, "dryRun": dryRun})


class BackupMethods(Group):
    def check(self) -> BackupCheckResult:
        """Verify the journal, blobs and embeddings, and return the digests that a backup's copy must have.

        Roles: admin.
        Errors: backup.damaged_source.
        """
        return self._call("backup.check", {})


class FederationMethods(Group):
    def create(self, *, name: str, rules: dict[str, Any] | None = None, withoutRecords: bool | None = None) -> FederationView:
        """Create a federation with this node as its first member.

        Roles: admin.
        Errors: federation.already_member, federation.bad_rules.
        """
        return self._call("federation.create", {"name": name, "rules": rules, "withoutRecords": withoutRecords})

    def invite(self, *, organization: str, expiresInHours: int | None = None, withoutRecords: bool | None = None) -> FederationInviteResult:
        """Issue a single-use, expiring invitation ticket for an organization.

        Roles: admin.
        Errors: federation.none, federation.bad_rules, federation.unworkable_rules, federation.rules_changed.
        """
        return self._call("federation.invite", {"organization": organization, "expiresInHours": expiresInHours, "withoutRecords": withoutRecords})

    def join(self, *, ticket: str, declaration: dict[str, Any] | None = None, waitSeconds: int | None = None, holdJobs: bool | None = None) -> JoinOutcome:
        """Request to join a federation with an invitation ticket. The request replaces one that was refused or that no member received, and membership begins with the first charter version that lists this node.

        Roles: admin.
        Errors: federation.already_member, federation.bad_ticket, federation.ticket_expired, federation.unreachable, federation.refused.
        """
        return self._call("federation.join", {"ticket": ticket, "declaration": declaration, "waitSeconds": waitSeconds, "holdJobs": holdJobs})

    def confirm(self, *, charterHash: str, shownVersion: int | None = None) -> FederationView:
        """Confirm this node's charter with the hash that other members reported over another channel.

        Roles: admin, privacy_officer.
        Errors: federation.none, federation.not_member, federation.charter_mismatch, federation.charter_changed.
        """
        return self._call("federation.confirm", {"charterHash": charterHash, "shownVersion": shownVersion})

    def pending(self) -> FederationPendingResult:
        """List requests that are waiting for members' approval.

        Roles: admin, privacy_officer, auditor.
        Errors: federation.none.
        """
        return self._call("federation.pending", {})

    def approve(self, *, requestId: str) -> PendingRequest:
        """Approve a pending request on behalf of this organization.

        Roles: admin, privacy_officer.
        Errors: federation.request_not_found, federation.unworkable_rules.
        """
        return self._call("federation.approve", {"requestId": requestId})

    def reject(self, *, requestId: str, reason: str | None = None) -> PendingRequest:
        """Reject a pending request on behalf of this organization.

        Roles: admin, privacy_officer.
        Errors: federation.request_not_found, federation.already_approved.
        """
        return self._call("federation.reject", {"requestId": requestId, "reason": reason})

    def show(self) -> FederationView:
        """Show the charter, the members, the quorum and how many members can be offline.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: federation.none.
        """
        return self._call("federation.show", {})

    def charter(self, *, version: int | None = None) -> CharterFile:
        """Get a charter version exactly as agreed, with the federation's signature.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: federation.none, federation.version_not_found.
        """
        return self._call("federation.charter", {"version": version})

    def rules(self) -> RulesFile:
        """Get the rules in force as a YAML file to edit.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: federation.none.
        """
        return self._call("federation.rules", {})

    def preview(self, *, rules: dict[str, Any] | str, basedOnVersion: int | None = None) -> AmendmentPreview:
        """Show how a rules file would change the rules, without proposing it.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: federation.none, federation.bad_rules, federation.rules_changed.
        """
        return self._call("federation.preview", {"rules": rules, "basedOnVersion": basedOnVersion})

    def amend(self, *, rules: dict[str, Any] | str, basedOnVersion: int | None = None) -> ProposedAmendment:
        """Propose and approve an amendment of the rules; it takes effect when a quorum approves.

        Roles: admin.
        Errors: federation.none, federation.not_member, federation.bad_rules, federation.rules_changed, federation.no_change, federation.unworkable_rules.
        """
        return self._call("federation.amend", {"rules": rules, "basedOnVersion": basedOnVersion})

    def leave(self) -> FederationLeaveResult:
        """Leave the federation.

        Roles: admin.
        Errors: federation.none.
        """
        return self._call("federation.leave", {})

    def expel(self, *, peer: str, reason: str) -> FederationLeaveResult:
        """Propose expelling a member; this takes effect when a quorum approves.

        Roles: admin.
        Errors: federation.none, federation.not_member, federation.member_not_found, federation.ambiguous_member.
        """
        return self._call("federation.expel", {"peer": peer, "reason": reason})


class KeysMethods(Group):
    def show(self) -> KeyView:
        """Show the federation's threshold key, its shareholders and any key generation in progress.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: federation.none.
        """
        return self._call("keys.show", {})

    def refresh(self) -> KeyView:
        """Request a refresh of all key shares, and return before it completes; the key itself does not change.

        Roles: admin, privacy_officer.
        Errors: federation.none, keys.none, keys.no_share.
        """
        return self._call("keys.refresh", {})

    def reshare(self, *, threshold: int | None = None, refreshDays: int | None = None, newKey: bool | None = None) -> FederationLeaveResult:
        """Propose a new threshold, refresh period or key; a quorum must approve.

        Roles: admin.
        Errors: federation.none, federation.not_member, keys.bad_threshold, keys.no_change, keys.none.
        """
        return self._call("keys.reshare", {"threshold": threshold, "refreshDays": refreshDays, "newKey": newKey})

    def recover(self) -> KeyView:
        """Ask the other shareholders to recover this node's lost share; they may need to approve, and the call does not wait for them.

        Roles: admin, privacy_officer.
        Errors: federation.none, keys.none.
        """
        return self._call("keys.recover", {})

    def approve(self, *, member: str) -> KeyView:
        """Approve the recovery of a member's share, by organization name or peer ID.

        Roles: admin, privacy_officer.
        Errors: federation.none, federation.ambiguous_member, keys.no_repair.
        """
        return self._call("keys.approve", {"member": member})


class DataMethods(Group):
    def add(self, *, name: str, path: str, description: str | dict[str, Any] | None = None, stream: bool | None = None, table: str | None = None, credentials: str | None = None, decimal: Literal["point", "comma"] | None = None, capacity: int | None = None, safeHarbor: bool | None = None, accept: bool | Literal["values"] | None = None, budgetOf: str | None = None, reason: str | None = None, sheet: str | None = None, dateFormat: str | None = None, missingValues: List[Any] | Any | None = None, formats: dict[str, DataAddFormatsValue] | None = None, encoding: str | None = None, layout: List[Literal["row-names", "trailing-separator", "literal-quotes"]] | None = None, mapping: dict[str, Any] | None = None, statement: DataAddStatement | None = None, sources: List[DataAddSources] | None = None, records: int | None = None) -> DatasetDetail:
        """Register a dataset, with a schema from the catalog or an inline schema.

        Roles: admin.
        Errors: data.exists, data.unreadable, data.bad_description, data.unknown_description, data.cannot_stream, data.bad_address, data.wrong_format, data.choose_sheet, data.choose_unit, data.bad_folder, data.past_limit, data.no_header, data.wrong_columns, data.not_numeric, data.unlikely_values, data.not_records, data.ambiguous_numbers, data.ambiguous_dates, data.bad_format, data.bad_mapping, data.over_capacity, data.several_budgets, data.bad_budget_choice, data.rehearsal_schema.
        """
        return self._call("data.add", {"name": name, "path": path, "description": description, "stream": stream, "table": table, "credentials": credentials, "decimal": decimal, "capacity": capacity, "safeHarbor": safeHarbor, "accept": accept, "budgetOf": budgetOf, "reason": reason, "sheet": sheet, "dateFormat": dateFormat, "missingValues": missingValues, "formats": formats, "encoding": encoding, "layout": layout, "mapping": mapping, "statement": statement, "sources": sources, "records": records})

    def draft(self, *, path: str, sheet: str | None = None, headerLine: int | None = None, decimal: Literal["point", "comma"] | None = None, dateFormat: str | None = None, missingValues: List[Any] | Any | None = None, formats: dict[str, DataAddFormatsValue] | None = None, encoding: str | None = None, layout: List[Literal["row-names", "trailing-separator", "literal-quotes"]] | None = None, name: str | None = None, label: str | None = None, person: str | Literal[False] | None = None, bounds: List[str] | None = None, defaultBounds: str | None = None, categories: List[str] | None = None, copyCategories: List[str] | None = None, ignore: List[str] | None = None, units: dict[str, str] | None = None, unreadableAsMissing: bool | None = None) -> DataDraftResult:
        """Draft a schema for data.add from a file's columns and your declarations, as `althing data describe` does; nothing is registered or spent.

        Roles: admin.
        Errors: data.unreadable, data.choose_sheet, data.past_limit, usage.no_such_column, usage.invalid, train.no_column, train.bad_declaration.
        """
        return self._call("data.draft", {"path": path, "sheet": sheet, "headerLine": headerLine, "decimal": decimal, "dateFormat": dateFormat, "missingValues": missingValues, "formats": formats, "encoding": encoding, "layout": layout, "name": name, "label": label, "person": person, "bounds": bounds, "defaultBounds": defaultBounds, "categories": categories, "copyCategories": copyCategories, "ignore": ignore, "units": units, "unreadableAsMissing": unreadableAsMissing})

    def extend(self, *, name: str, path: str | None = None, capacity: int | None = None, disjoint: bool | None = None, replace: DataExtendReplace | None = None, reason: str | None = None, mapping: dict[str, Any] | None = None, stream: bool | None = None, accept: bool | None = None, credentials: str | None = None, sheet: str | None = None, decimal: Literal["point", "comma"] | None = None, dateFormat: str | None = None, missingValues: List[Any] | Any | None = None, formats: dict[str, DataAddFormatsValue] | None = None, encoding: str | None = None, layout: List[Literal["row-names", "trailing-separator", "literal-quotes"]] | None = None) -> DataExtendResult:
        """Add a delivery to a dataset, or replace the files of deliveries.

        Roles: admin.
        Errors: data.not_found, data.cannot_extend, data.nothing_new, data.known_records, data.not_disjoint, data.no_delivery, data.bad_mapping, data.ambiguous_numbers, data.ambiguous_dates, data.changed, data.unreadable, data.wrong_columns, data.unlikely_values, data.not_records, data.over_capacity, data.needs_stream, data.several_budgets, budget.delegated.
        """
        return self._call("data.extend", {"name": name, "path": path, "capacity": capacity, "disjoint": disjoint, "replace": replace, "reason": reason, "mapping": mapping, "stream": stream, "accept": accept, "credentials": credentials, "sheet": sheet, "decimal": decimal, "dateFormat": dateFormat, "missingValues": missingValues, "formats": formats, "encoding": encoding, "layout": layout})

    def list(self) -> DataListResult:
        """List this organization's datasets.

        Roles: admin, data_scientist, privacy_officer, auditor.
        """
        return self._call("data.list", {})

    def paths(self) -> DataPathsResult:
        """List the files, folders and addresses that each dataset and its deliveries are read from, including a dataset that is still being registered.

        Roles: admin.
        """
        return self._call("data.paths", {})

    def show(self, *, name: str) -> DatasetDetail:
        """Show a dataset's columns, its size and the jobs that use it.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: data.not_found.
        """
        return self._call("data.show", {"name": name})

    def remove(self, *, name: str) -> DataRemoveResult:
        """Unregister a dataset; the file and the record of its spent budget are kept.

        Roles: admin.
        Errors: data.not_found.
        """
        return self._call("data.remove", {"name": name})

    def passes(self) -> DataPassesResult:
        """Show the progress of the running passes over folders.

        Roles: admin, data_scientist, privacy_officer, auditor.
        """
        return self._call("data.passes", {})

    def publish(self, *, name: str, accept: bool | None = None) -> DataPublishResult:
        """Publish a dataset's name and public schema to the current and future members of the federation.

        Roles: admin, privacy_officer.
        Errors: data.not_found, federation.not_member, offers.measured_schema, offers.past_limit.
        """
        return self._call("data.publish", {"name": name, "accept": accept})

    def unpublish(self, *, name: str) -> DataRemoveResult:
        """Withdraw a published schema; members may have kept a copy.

        Roles: admin, privacy_officer.
        Errors: data.not_found.
        """
        return self._call("data.unpublish", {"name": name})

    def offers(self, *, name: str | None = None) -> DataOffersResult:
        """List this organization's datasets and those that members publish, and where their schemas differ.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: data.not_found.
        """
        return self._call("data.offers", {"name": name})

    def schema(self, *, name: str, waitFor: str | List[str] | None = None) -> DataSchemaResult:
        """Show the schema that a job on a dataset gets: this organization's, or else the one that the members publish.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: data.not_found, job.schemas_differ, federation.ambiguous_member.
        """
        return self._call("data.schema", {"name": name, "waitFor": waitFor})

    def match(self, *, path: str, job: str | None = None, again: str | None = None, model: str | None = None, sheet: str | None = None, decimal: Literal["point", "comma"] | None = None, dateFormat: str | None = None, missingValues: List[Any] | Any | None = None, formats: dict[str, DataAddFormatsValue] | None = None, encoding: str | None = None, layout: List[Literal["row-names", "trailing-separator", "literal-quotes"]] | None = None, mapping: dict[str, Any] | None = None, answers: dict[str, str] | None = None, schema: dict[str, Any] | None = None) -> DataMatchResult:
        """List all mismatches between a file and a job's, a dataset's, a model's or a given schema, and suggest a mapping; nothing is registered or sent.

        Roles: admin.
        Errors: job.not_found, job.decided, job.takes_no_file, train.not_found, data.unreadable, data.bad_mapping, data.bad_description, model.not_found, evaluation.unsupported_model.
        """
        return self._call("data.match", {"path": path, "job": job, "again": again, "model": model, "sheet": sheet, "decimal": decimal, "dateFormat": dateFormat, "missingValues": missingValues, "formats": formats, "encoding": encoding, "layout": layout, "mapping": mapping, "answers": answers, "schema": schema})


class FileMethods(Group):
    def list(self, *, folder: str | None = None) -> FileListResult:
        """List the folders that the operator has allowed in `data.folders`, or the contents of one.

        Roles: admin.
        Errors: file.not_allowed, file.unreadable_folder, file.too_many_entries.
        """
        return self._call("file.list", {"folder": folder})


class JobMethods(Group):
    def submit(self, *, spec: dict[str, Any], code: List[BundleFile] | None = None) -> SubmittedJob:
        """Sign a job spec and propose it to the federation.

        Roles: admin, data_scientist.
        Errors: job.invalid, job.no_starting_model, data.changed, trainer.away, trainer.not_found, trainer.bad_bundle, trainer.needs_approval, trainer.no_isolation, trainer.unmet_requirements, policy.bundles, federation.none, federation.ambiguous_member.
        """
        return self._call("job.submit", {"spec": spec, "code": code})

    def check(self, *, file: str) -> JobCheckResult:
        """Check a job file against the charter, policy and budget, and report its cost; nothing is proposed or spent.

        Roles: admin, data_scientist.
        """
        return self._call("job.check", {"file": file})

    def keys(self, *, job: str | None = None, spec: dict[str, Any] | None = None) -> JobKeysResult:
        """Report how a job parses this organization's keys; available to admins, and to privacy officers for proposed jobs, and otherwise empty.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: job.not_found, job.invalid, federation.ambiguous_member.
        """
        return self._call("job.keys", {"job": job, "spec": spec})

    def plan(self, *, spec: dict[str, Any], records: int | None = None, roundTripMs: float | None = None, megabitsPerSecond: float | None = None, standIn: str | None = None, ceiling: float | None = None) -> JobPlan:
        """Estimate a job's cost under each supported protocol, or forecast a training job's accuracy; nothing is proposed.

        Roles: admin, data_scientist.
        Errors: job.invalid, job.one_protocol, policy.private_stand_in, federation.none, federation.ambiguous_member.
        """
        return self._call("job.plan", {"spec": spec, "records": records, "roundTripMs": roundTripMs, "megabitsPerSecond": megabitsPerSecond, "standIn": standIn, "ceiling": ceiling})

    def list(self, *, endedLimit: int | None = None) -> JobListResult:
        """List jobs, newest first.

        Roles: admin, data_scientist, privacy_officer, auditor.
        """
        return self._call("job.list", {"endedLimit": endedLimit})

    def show(self, *, job: str) -> JobDetail:
        """Show a job's spec, participants and rounds.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: job.not_found.
        """
        return self._call("job.show", {"job": job})

    def figures(self, *, job: str, ownNames: bool | None = None) -> JobFiguresResult:
        """Draw the figures of a job's result as SVG; plots of a model require a role that may export the model.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: job.not_found.
        """
        return self._call("job.figures", {"job": job, "ownNames": ownNames})

    def report(self, *, job: str, format: Literal["html", "pdf", "docx", "csv", "json"] | None = None) -> JobReportResult:
        """Make a completed job's report, with its tables, figures and methods, as HTML, PDF, Word or CSV.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: job.not_found, job.not_finished.
        """
        return self._call("job.report", {"job": job, "format": format})

    def status(self, *, job: str) -> JobStatusResult:
        """Show who is in a job's current round, who it is waiting for, and why.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: job.not_found.
        """
        return self._call("job.status", {"job": job})

    def rounds(self, *, job: str, first: int | None = None) -> JobRoundsResult:
        """List a job's finished rounds, starting at round `first` (zero-based).

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: job.not_found.
        """
        return self._call("job.rounds", {"job": job, "first": first})

    def approve(self, *, job: str, without: List[int] | None = None) -> JobSummary:
        """Accept a job on behalf of this organization.

        Roles: admin, privacy_officer.
        Errors: job.invalid, job.not_found, job.decided, job.ended, job.refused_by_policy, job.member_gone, job.needs_file, trainer.needs_approval, trainer.away.
        """
        return self._call("job.approve", {"job": job, "without": without})

    def reject(self, *, job: str, reason: str | None = None) -> JobSummary:
        """Reject a job on behalf of this organization.

        Roles: admin, privacy_officer.
        Errors: job.not_found, job.decided, job.ended.
        """
        return self._call("job.reject", {"job": job, "reason": reason})

    def abort(self, *, job: str, reason: str | None = None) -> JobSummary:
        """Stop a job permanently.

        Roles: admin, data_scientist, privacy_officer.
        Errors: job.not_found, job.ended.
        """
        return self._call("job.abort", {"job": job, "reason": reason})

    def resume(self, *, job: str) -> JobSummary:
        """Resume a waiting or failed job from its last agreed round.

        Roles: admin, data_scientist.
        Errors: job.not_found, job.ended.
        """
        return self._call("job.resume", {"job": job})

    def continue_(self, *, job: str) -> JobSummary:
        """Allow a job to continue after it halted because a round without noise was lost, or because it reached the yearly key quota.

        Roles: admin, privacy_officer.
        Errors: job.not_found, job.not_waiting.
        """
        return self._call("job.continue", {"job": job})

    def curve(self, *, job: str, first: int | None = None) -> JobCurveResult:
        """Show a job's federated metrics, its metrics on this organization's records and the scalars that its script logged, from round `first` (zero-based); auditors get only the federated metrics.

        Roles: admin, privacy_officer, auditor.
        Errors: job.not_found.
        """
        return self._call("job.curve", {"job": job, "first": first})

    def file(self, *, job: str, path: str, sheet: str | None = None, decimal: Literal["point", "comma"] | None = None, dateFormat: str | None = None, missingValues: List[Any] | Any | None = None, formats: dict[str, DataAddFormatsValue] | None = None, encoding: str | None = None, layout: List[Literal["row-names", "trailing-separator", "literal-quotes"]] | None = None, stream: bool | None = None, statement: DataAddStatement | None = None, mapping: dict[str, Any] | None = None, review: bool | None = None, acceptMapping: bool | None = None, answers: dict[str, str] | None = None, strict: bool | None = None, person: Literal[False] | None = None, accept: bool | None = None) -> JobFileResult:
        """Select this organization's data file for a job that asks for one; job.approve then accepts the job.

        Roles: admin.
        Errors: job.not_found, job.decided, job.takes_no_file, data.exists, data.unreadable, data.wrong_columns, data.not_records, data.unlikely_values, data.unknown_label, data.mapping_needed, data.known_records, data.bad_mapping, budget.unit.
        """
        return self._call("job.file", {"job": job, "path": path, "sheet": sheet, "decimal": decimal, "dateFormat": dateFormat, "missingValues": missingValues, "formats": formats, "encoding": encoding, "layout": layout, "stream": stream, "statement": statement, "mapping": mapping, "review": review, "acceptMapping": acceptMapping, "answers": answers, "strict": strict, "person": person, "accept": accept})


class ScheduleMethods(Group):
    def add(self, *, name: str, spec: dict[str, Any], every: Literal["day", "week", "month", "quarter"], yearlyEpsilon: float, yearlyDelta: float | None = None, start: str | None = None) -> ScheduleAddResult:
        """Submit a job once in every period, within a yearly privacy budget.

        Roles: admin, data_scientist.
        Errors: schedule.exists, schedule.too_many, schedule.no_privacy, budget.exceeded, job.invalid.
        """
        return self._call("schedule.add", {"name": name, "spec": spec, "every": every, "yearlyEpsilon": yearlyEpsilon, "yearlyDelta": yearlyDelta, "start": start})

    def list(self) -> ScheduleListResult:
        """List schedules.

        Roles: admin, data_scientist, privacy_officer, auditor.
        """
        return self._call("schedule.list", {})

    def show(self, *, name: str) -> ScheduleListResultSchedules:
        """Show a schedule's jobs and its yearly budget.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: schedule.not_found.
        """
        return self._call("schedule.show", {"name": name})

    def remove(self, *, name: str) -> ScheduleListResultSchedules:
        """Remove a schedule; the jobs that it has submitted continue.

        Roles: admin, data_scientist, privacy_officer.
        Errors: schedule.not_found.
        """
        return self._call("schedule.remove", {"name": name})


class ModelMethods(Group):
    def list(self) -> ModelListResult:
        """List trained models and the fits of studies, newest first.

        Roles: admin, data_scientist, privacy_officer, auditor.
        """
        return self._call("model.list", {})

    def show(self, *, job: str, round: int | Literal["best"] | None = None, analysis: int | str | None = None) -> ModelDetail:
        """Show a job's latest model and its model card.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: model.not_found, model.removed, model.several_fits, model.cannot_predict.
        """
        return self._call("model.show", {"job": job, "round": round, "analysis": analysis})

    def import_(self, *, path: str) -> ImportedModel:
        """Import a model from a file, for use as a job's starting model.

        Roles: admin.
        Errors: model.unreadable, learning.invalid_onnx, learning.invalid_safetensors, learning.invalid_layers_model, learning.invalid_model, learning.not_finite.
        """
        return self._call("model.import", {"path": path})

    def export(self, *, job: str, format: Literal["onnx", "tfjs", "safetensors", "xgboost"], personal: bool | None = None, round: int | Literal["best"] | None = None, horizons: List[float] | None = None, analysis: int | str | None = None, ownNames: bool | None = None) -> ModelExportResult:
        """List the files of a job's latest model in a given format, with their hashes and download paths; the main file comes first.

        Roles: admin, data_scientist.
        Errors: model.not_found, model.removed, model.no_personal, model.clustered, model.wrong_format, model.several_fits, model.cannot_predict, model.bad_horizon, job.not_disclosed.
        """
        return self._call("model.export", {"job": job, "format": format, "personal": personal, "round": round, "horizons": horizons, "analysis": analysis, "ownNames": ownNames})

    def predict(self, *, job: str, rows: List[List[Any] | dict[str, Any]], personal: bool | None = None, horizons: List[float] | None = None, analysis: int | str | None = None, allowMissing: bool | None = None, accept: bool | None = None) -> ModelPredictResult:
        """Apply a job's latest model to rows of features.

        Roles: admin, data_scientist.
        Errors: model.not_found, model.removed, model.bad_input, model.bad_horizon, model.not_finite, data.unlikely_values, model.several_fits, model.cannot_predict, model.no_personal, model.clustered, job.not_disclosed.
        """
        return self._call("model.predict", {"job": job, "rows": rows, "personal": personal, "horizons": horizons, "analysis": analysis, "allowMissing": allowMissing, "accept": accept})

    def evaluate(self, *, job: str, dataset: str | None = None, by: str | ModelEvaluateBy21 | ModelEvaluateBy22 | None = None, where: str | None = None, against: str | None = None, analysis: int | str | None = None, againstColumn: str | None = None, horizons: List[float] | None = None, thresholds: List[float] | None = None, weights: Literal["persons", "rows"] | None = None, personal: bool | None = None) -> ModelEvaluateResult:
        """Evaluate a job's latest model on this organization's test set, or compare it with another model; the metrics are exact and nothing is charged. An auditor gets the metrics that the job released instead.

        Roles: admin, privacy_officer, auditor.
        Errors: model.not_found, model.clustered, model.several_fits, evaluation.not_for_fits, data.not_found, data.bad_derivation, expression.invalid, expression.too_large, evaluation.other_records, evaluation.bad_groups, query.unknown_column, model.no_personal, model.not_finite, evaluation.no_records, evaluation.bad_column, evaluation.other_split, model.bad_horizon, evaluation.too_large, model.cannot_predict.
        """
        return self._call("model.evaluate", {"job": job, "dataset": dataset, "by": by, "where": where, "against": against, "analysis": analysis, "againstColumn": againstColumn, "horizons": horizons, "thresholds": thresholds, "weights": weights, "personal": personal})

    def validate(self, *, job: str, path: str | None = None, dataset: str | None = None, by: str | ModelEvaluateBy21 | ModelEvaluateBy22 | None = None, where: str | None = None, horizons: List[float] | None = None, thresholds: List[float] | None = None, weights: Literal["persons", "rows"] | None = None, against: str | None = None, againstColumn: str | None = None, analysis: int | str | None = None, personal: bool | None = None, mapping: dict[str, Any] | None = None, sheet: str | None = None, decimal: Literal["point", "comma"] | None = None, dateFormat: str | None = None, missingValues: List[Any] | Any | None = None, formats: dict[str, DataAddFormatsValue] | None = None, encoding: str | None = None, layout: List[Literal["row-names", "trailing-separator", "literal-quotes"]] | None = None, accept: bool | None = None, report: Literal["html", "pdf", "docx", "csv", "json"] | None = None) -> ModelValidateResult:
        """Measure a model's discrimination, calibration and error on every row of a file or a dataset, with intervals and by subgroup, or compare it with another model there; the metrics are exact, and nothing is registered or charged.

        Roles: admin, privacy_officer.
        Errors: model.not_found, model.clustered, model.several_fits, data.not_found, data.bad_derivation, expression.invalid, expression.too_large, evaluation.other_records, evaluation.bad_groups, query.unknown_column, model.removed, model.no_personal, model.not_finite, model.cannot_predict, model.bad_input, model.bad_horizon, data.unreadable, data.wrong_columns, data.not_records, data.unlikely_values, data.unknown_label, data.bad_mapping, evaluation.bad_column, evaluation.no_records, evaluation.too_large.
        """
        return self._call("model.validate", {"job": job, "path": path, "dataset": dataset, "by": by, "where": where, "horizons": horizons, "thresholds": thresholds, "weights": weights, "against": against, "againstColumn": againstColumn, "analysis": analysis, "personal": personal, "mapping": mapping, "sheet": sheet, "decimal": decimal, "dateFormat": dateFormat, "missingValues": missingValues, "formats": formats, "encoding": encoding, "layout": layout, "accept": accept, "report": report})

    def proposeEvaluation(self, *, job: str, epsilon: float, delta: float, dataset: str | None = None, by: str | ModelEvaluateBy21 | ModelEvaluateBy22 | None = None, where: str | None = None, against: str | None = None, unit: Literal["record", "person"] | None = None, rowsPerPerson: int | None = None, sitesPerPerson: int | None = None, sites: bool | None = None, maximumRecordsPerSite: int | None = None) -> JobSummary:
        """Propose a differentially private evaluation of a finished model on all members' test sets; it is charged, and job.show returns the result.

        Roles: admin, data_scientist.
        Errors: model.not_found, model.clustered, model.several_fits, evaluation.not_for_fits, data.not_found, data.bad_derivation, expression.invalid, expression.too_large, evaluation.other_records, evaluation.bad_groups, query.unknown_column, evaluation.not_released, job.invalid, federation.none.
        """
        return self._call("model.proposeEvaluation", {"job": job, "epsilon": epsilon, "delta": delta, "dataset": dataset, "by": by, "where": where, "against": against, "unit": unit, "rowsPerPerson": rowsPerPerson, "sitesPerPerson": sitesPerPerson, "sites": sites, "maximumRecordsPerSite": maximumRecordsPerSite})

    def proposeValidation(self, *, job: str | None = None, analysis: int | str | None = None, coefficients: ModelProposeValidationCoefficients | None = None, scoreColumn: str | None = None, outcome: str | None = None, scoreType: Literal["probability", "points", "number"] | None = None, dataset: str | None = None, file: ModelProposeValidationFile | None = None, exact: bool | None = None, epsilon: float | None = None, delta: float | None = None, rowsPerPerson: int | None = None, sitesPerPerson: int | None = None, by: str | ModelEvaluateBy21 | ModelEvaluateBy22 | None = None, where: str | None = None, horizons: List[float] | None = None, thresholds: List[float] | None = None, weights: Literal["persons", "rows"] | None = None, sites: bool | None = None) -> ModelProposeValidationResult:
        """Propose a study that measures a model, published coefficients or a column of scores at every member that agrees, with or without noise; job.show returns the result as its first analysis.

        Roles: admin, data_scientist.
        Errors: model.not_found, model.removed, model.clustered, model.several_fits, model.cannot_predict, model.bad_horizon, data.not_found, data.unreadable, data.wrong_columns, data.unknown_label, data.mapping_needed, evaluation.not_for_fits, evaluation.not_released, evaluation.other_records, evaluation.unsupported_model, job.invalid, federation.none.
        """
        return self._call("model.proposeValidation", {"job": job, "analysis": analysis, "coefficients": coefficients, "scoreColumn": scoreColumn, "outcome": outcome, "scoreType": scoreType, "dataset": dataset, "file": file, "exact": exact, "epsilon": epsilon, "delta": delta, "rowsPerPerson": rowsPerPerson, "sitesPerPerson": sitesPerPerson, "by": by, "where": where, "horizons": horizons, "thresholds": thresholds, "weights": weights, "sites": sites})

    def validateExternal(self, *, coefficients: ModelProposeValidationCoefficients | None = None, scoreColumn: str | None = None, outcome: str | None = None, scoreType: Literal["probability", "points", "number"] | None = None, path: str | None = None, dataset: str | None = None, by: str | ModelEvaluateBy21 | ModelEvaluateBy22 | None = None, where: str | None = None, horizons: List[float] | None = None, thresholds: List[float] | None = None, weights: Literal["persons", "rows"] | None = None, sheet: str | None = None, decimal: Literal["point", "comma"] | None = None, dateFormat: str | None = None, missingValues: List[Any] | Any | None = None, formats: dict[str, DataAddFormatsValue] | None = None, encoding: str | None = None, layout: List[Literal["row-names", "trailing-separator", "literal-quotes"]] | None = None, accept: bool | None = None) -> ModelValidateExternalResult:
        """Measure published coefficients or a column of scores on every row of a file or a dataset, as model.validate measures a job's model; the metrics are exact, and nothing is registered or charged.

        Roles: admin, privacy_officer.
        Errors: data.not_found, data.unreadable, data.wrong_columns, data.not_records, data.unlikely_values, data.unknown_label, model.bad_input, evaluation.bad_model, evaluation.bad_groups, evaluation.no_records, evaluation.too_large.
        """
        return self._call("model.validateExternal", {"coefficients": coefficients, "scoreColumn": scoreColumn, "outcome": outcome, "scoreType": scoreType, "path": path, "dataset": dataset, "by": by, "where": where, "horizons": horizons, "thresholds": thresholds, "weights": weights, "sheet": sheet, "decimal": decimal, "dateFormat": dateFormat, "missingValues": missingValues, "formats": formats, "encoding": encoding, "layout": layout, "accept": accept})


class MlflowMethods(Group):
    def status(self) -> MlflowStatusResult:
        """Show which training jobs have been sent to MLflow, and which are being retried or withheld.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: mlflow.not_configured.
        """
        return self._call("mlflow.status", {})

    def test(self) -> MlflowTestResult:
        """Test the MLflow connection: create a run, upload a file, read the registry, and delete the run.

        Roles: admin.
        Errors: mlflow.not_configured, mlflow.not_permitted, mlflow.unavailable, mlflow.refused, mlflow.bad_answer, mlflow.deleted_experiment, mlflow.no_artifact_proxy, egress.address_refused, egress.bad_file, egress.timeout, egress.unreachable.
        """
        return self._call("mlflow.test", {})


class TrainerMethods(Group):
    def add(self, *, name: str, folder: str, start: TrainerAddStart | None = None) -> TrainerView:
        """Approve the code in a folder as a trainer for this organization.

        Roles: admin.
        Errors: trainer.exists, trainer.unreadable_code.
        """
        return self._call("trainer.add", {"name": name, "folder": folder, "start": start})

    def list(self) -> TrainerListResult:
        """List trainers and whether each has a process attached.

        Roles: admin, data_scientist, privacy_officer, auditor.
        """
        return self._call("trainer.list", {})

    def show(self, *, name: str) -> TrainerView:
        """Show a trainer and, while its process is attached, the model section for a job file.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: trainer.not_found.
        """
        return self._call("trainer.show", {"name": name})

    def check(self, *, name: str) -> TrainerCheckResult:
        """Check that an attached trainer clips each record's gradient separately, before any budget is spent.

        Roles: admin, data_scientist, privacy_officer.
        Errors: trainer.not_found, trainer.away, trainer.busy, trainer.not_clipped, trainer.other_sum, trainer.bad_answer, trainer.failed, trainer.silent, trainer.changed.
        """
        return self._call("trainer.check", {"name": name})

    def trial(self, *, name: str) -> TrainerTrialResult:
        """Train one round with a Flower app or a FLARE script outside any job, and discard the update.

        Roles: admin.
        Errors: trainer.not_found, trainer.away, trainer.busy, trainer.other_trainer, trainer.bad_answer, trainer.failed, trainer.silent, trainer.changed, learning.not_finite.
        """
        return self._call("trainer.trial", {"name": name})

    def approve(self, *, request: str) -> TrainerApproveResult:
        """Approve a version of the code that came with a job, by the ID that the inbox gives it.

        Roles: admin, privacy_officer.
        Errors: inbox.not_found.
        """
        return self._call("trainer.approve", {"request": request})

    def reject(self, *, request: str) -> TrainerApproveResult:
        """Discard a version of the code that came with a job.

        Roles: admin, privacy_officer.
        Errors: inbox.not_found.
        """
        return self._call("trainer.reject", {"request": request})

    def log(self, *, name: str) -> TrainerLogResult:
        """Show the latest output of the processes that the node started for a trainer.

        Roles: admin.
        Errors: trainer.not_found.
        """
        return self._call("trainer.log", {"name": name})

    def grant(self, *, name: str, dataset: str, url: str | None = None, expiresInDays: int | None = None) -> TrainerGrantResult:
        """Issue the credentials with which a trainer attaches from another machine, and revoke its earlier ones.

        Roles: admin.
        Errors: trainer.not_found, trainer.cannot_grant, trainer.other_dataset.
        """
        return self._call("trainer.grant", {"name": name, "dataset": dataset, "url": url, "expiresInDays": expiresInDays})

    def revoke(self, *, name: str) -> TrainerView:
        """Revoke a trainer's credentials for other machines, if it has any, and detach the process that uses them.

        Roles: admin.
        Errors: trainer.not_found.
        """
        return self._call("trainer.revoke", {"name": name})

    def remove(self, *, name: str) -> DataRemoveResult:
        """Remove a trainer and revoke the approval of its code.

        Roles: admin.
        Errors: trainer.not_found.
        """
        return self._call("trainer.remove", {"name": name})


class OpeningMethods(Group):
    def request(self, *, description: str, capsule: OpeningRequestCapsule, again: bool | None = None) -> OpeningRequestResult:
        """Ask the members to decrypt a file, or check that request; returns the file's key once enough members approve.

        Roles: admin, data_scientist.
        Errors: keys.none, seal.unreadable, seal.other_federation, seal.other_key.
        """
        return self._call("opening.request", {"description": description, "capsule": capsule, "again": again})

    def withdraw(self, *, request: str) -> OpeningRequestResult:
        """Withdraw one of this organization's decryption requests.

        Roles: admin, data_scientist.
        Errors: opening.not_found.
        """
        return self._call("opening.withdraw", {"request": request})

    def list(self) -> OpeningListResult:
        """List this organization's decryption requests, and those that await its approval.

        Roles: admin, data_scientist, privacy_officer, auditor.
        """
        return self._call("opening.list", {})

    def approve(self, *, request: str) -> OpeningListResultWaiting:
        """Approve a decryption request on behalf of this organization.

        Roles: admin, privacy_officer.
        Errors: opening.not_found.
        """
        return self._call("opening.approve", {"request": request})

    def reject(self, *, request: str, reason: str | None = None) -> OpeningListResultWaiting:
        """Reject a decryption request on behalf of this organization.

        Roles: admin, privacy_officer.
        Errors: opening.not_found.
        """
        return self._call("opening.reject", {"request": request, "reason": reason})

    def log(self) -> OpeningLogResult:
        """List the signatures and decryptions that used this organization's key share, newest first.

        Roles: admin, privacy_officer, auditor.
        """
        return self._call("opening.log", {})


class InboxMethods(Group):
    def list(self) -> InboxListResult:
        """List the jobs, charter changes and decryption requests that await this organization's decision.

        Roles: admin, privacy_officer, auditor.
        """
        return self._call("inbox.list", {})

    def show(self, *, request: str) -> InboxShowResult:
        """Show a pending request's purpose, columns, privacy and local cost, and other members' decisions.

        Roles: admin, privacy_officer, auditor.
        Errors: inbox.not_found.
        """
        return self._call("inbox.show", {"request": request})

    def forecast(self, *, request: str) -> InboxForecastResult:
        """Forecast the accuracy of a pending training job, without reading records or charging a budget.

        Roles: admin, privacy_officer.
        Errors: inbox.not_found.
        """
        return self._call("inbox.forecast", {"request": request})


class ApprovalMethods(Group):
    def grant(self, *, purpose: str, members: List[str], dataset: str, columns: Literal["all"] | List[str], techniques: List[str], until: str, epsilon: float | None = None, delta: float | None = None, exactAnalyses: int | None = None) -> ApprovalGrantResult:
        """Approve a project's jobs in advance, and accept those of them that are waiting.

        Roles: admin, privacy_officer.
        Errors: approval.invalid, data.not_found, federation.not_member, federation.ambiguous_member.
        """
        return self._call("approval.grant", {"purpose": purpose, "members": members, "dataset": dataset, "columns": columns, "techniques": techniques, "until": until, "epsilon": epsilon, "delta": delta, "exactAnalyses": exactAnalyses})

    def list(self) -> ApprovalListResult:
        """List standing approvals, with what each has used and has left.

        Roles: admin, privacy_officer, auditor.
        """
        return self._call("approval.list", {})

    def show(self, *, approval: str) -> ApprovalGrantResult:
        """Show a standing approval and the jobs that were accepted under it.

        Roles: admin, privacy_officer, auditor.
        Errors: approval.not_found.
        """
        return self._call("approval.show", {"approval": approval})

    def revoke(self, *, approval: str) -> ApprovalGrantResult:
        """Revoke a standing approval, and withdraw from its unfinished jobs.

        Roles: admin, privacy_officer.
        Errors: approval.not_found.
        """
        return self._call("approval.revoke", {"approval": approval})

    def choices(self, *, job: str | None = None) -> ApprovalChoicesResult:
        """List the choices for a standing approval, and draft an approval that covers jobs like a given one.

        Roles: admin, privacy_officer.
        Errors: approval.invalid, job.not_found, data.not_found, federation.not_member.
        """
        return self._call("approval.choices", {"job": job})


class QueryMethods(Group):
    def ask(self, *, dataset: str, query: dict[str, Any], where: str | None = None, derive: dict[str, Any] | List[dict[str, Any]] | None = None) -> LocalAnswer:
        """Run a differentially private query on a local dataset, and charge its budget.

        Roles: admin, data_scientist.
        Errors: data.not_found, query.invalid, query.unknown_column, query.not_numeric, query.not_categorical, query.delta_too_small, data.bad_derivation, expression.invalid, expression.too_large, policy.epsilon, policy.many_records, budget.exceeded, budget.unit, policy.unit.
        """
        return self._call("query.ask", {"dataset": dataset, "query": query, "where": where, "derive": derive})

    def release(self, *, dataset: str, release: dict[str, Any], where: str | None = None, derive: dict[str, Any] | List[dict[str, Any]] | None = None) -> LocalRelease:
        """Answer several queries on a local dataset with the exponential mechanism, dividing one epsilon among them.

        Roles: admin, data_scientist.
        Errors: data.not_found, query.invalid, query.unknown_column, query.not_numeric, query.not_categorical, query.bad_domain, data.bad_derivation, expression.invalid, expression.too_large, policy.epsilon, budget.exceeded, budget.unit, policy.unit.
        """
        return self._call("query.release", {"dataset": dataset, "release": release, "where": where, "derive": derive})


class TrainMethods(Group):
    def plan(self, *, data: str, epsilon: float | None = None, label: str | None = None, federation: bool | None = None, delta: float | None = None, model: Literal["additive", "linear_regression", "logistic_regression", "softmax_regression", "multilayer_perceptron", "explainable_boosting", "boosted_trees"] | None = None, hidden: float | None = None, format: Literal["onnx", "tfjs", "safetensors", "xgboost"] | None = None, where: List[str] | None = None, derive: List[str] | None = None, features: List[str] | None = None, rounds: int | None = None, rowsPerPerson: int | None = None, sitesPerPerson: int | None = None, waitFor: str | List[str] | None = None, name: str | None = None, exact: bool | None = None, time: str | None = None, event: str | None = None, horizons: List[float] | None = None, leaveSitesOut: bool | None = None, expectedRecords: int | None = None) -> TrainPlanResult:
        """Choose the default model and training settings for a registered dataset, and return the reasons, cost and hash; nothing is proposed or spent.

        Roles: admin, data_scientist.
        Errors: data.not_found, data.bad_derivation, federation.none, job.invalid, policy.epsilon, policy.delta, budget.exceeded, train.epsilon_too_small.
        """
        return self._call("train.plan", {"data": data, "epsilon": epsilon, "label": label, "federation": federation, "delta": delta, "model": model, "hidden": hidden, "format": format, "where": where, "derive": derive, "features": features, "rounds": rounds, "rowsPerPerson": rowsPerPerson, "sitesPerPerson": sitesPerPerson, "waitFor": waitFor, "name": name, "exact": exact, "time": time, "event": event, "horizons": horizons, "leaveSitesOut": leaveSitesOut, "expectedRecords": expectedRecords})

    def start(self, *, data: str | None = None, file: TrainStartFile | None = None, epsilon: float | None = None, label: str | None = None, federation: bool | None = None, delta: float | None = None, model: Literal["additive", "linear_regression", "logistic_regression", "softmax_regression", "multilayer_perceptron", "explainable_boosting", "boosted_trees"] | None = None, hidden: float | None = None, format: Literal["onnx", "tfjs", "safetensors", "xgboost"] | None = None, where: List[str] | None = None, derive: List[str] | None = None, features: List[str] | None = None, rounds: int | None = None, rowsPerPerson: int | None = None, sitesPerPerson: int | None = None, waitFor: str | List[str] | None = None, stepwise: bool | None = None, exact: bool | None = None, time: str | None = None, event: str | None = None, horizons: List[float] | None = None, name: str | None = None, again: str | None = None, acceptMapping: bool | None = None, answers: dict[str, str] | None = None, strict: bool | None = None, leaveSitesOut: bool | None = None, expectedRecords: int | None = None) -> TrainStartResult:
        """Start training with default settings on a registered dataset, or on a file, which is measured and registered first.

        Roles: admin, data_scientist.
        Errors: data.not_found, data.bad_derivation, federation.none, job.invalid, policy.epsilon, policy.delta, budget.exceeded, train.epsilon_too_small, data.unreadable, data.no_header, train.no_column, train.bad_declaration, train.too_few_records, train.busy.
        """
        return self._call("train.start", {"data": data, "file": file, "epsilon": epsilon, "label": label, "federation": federation, "delta": delta, "model": model, "hidden": hidden, "format": format, "where": where, "derive": derive, "features": features, "rounds": rounds, "rowsPerPerson": rowsPerPerson, "sitesPerPerson": sitesPerPerson, "waitFor": waitFor, "stepwise": stepwise, "exact": exact, "time": time, "event": event, "horizons": horizons, "name": name, "again": again, "acceptMapping": acceptMapping, "answers": answers, "strict": strict, "leaveSitesOut": leaveSitesOut, "expectedRecords": expectedRecords})

    def choices(self, *, name: str) -> TrainChoicesResult:
        """Show the settings with which train.start repeats an earlier training.

        Roles: admin.
        Errors: train.not_found.
        """
        return self._call("train.choices", {"name": name})

    def continue_(self, *, run: str, answer: Literal["yes", "no", "cancel"]) -> TrainStartResult:
        """Answer the question at which stepwise training on a file has paused, and continue to the next step.

        Roles: admin.
        Errors: data.not_found, data.bad_derivation, federation.none, job.invalid, policy.epsilon, policy.delta, budget.exceeded, train.epsilon_too_small, data.unreadable, data.no_header, train.no_column, train.bad_declaration, train.too_few_records, train.not_found, train.cancelled.
        """
        return self._call("train.continue", {"run": run, "answer": answer})

    def open(self, *, dataset: str, file: TrainOpenFile | None = None, delta: float | None = None) -> TrainOpenResult:
        """Find or open the budget account of a file's records, without registering a dataset or a schema.

        Roles: admin.
        Errors: data.exists, data.not_found, data.changed, data.unreadable, data.missing_person, data.needs_stream.
        """
        return self._call("train.open", {"dataset": dataset, "file": file, "delta": delta})

    def check(self, *, dataset: str, spec: dict[str, Any], stream: bool | None = None, measurement: TrainCheckMeasurement | None = None, queryEpsilon: float | None = None, medianEpsilon: float | None = None) -> DataRemoveResult:
        """Check a single-organization job, and the releases before it, against the policy and budget; nothing is spent.

        Roles: admin.
        Errors: data.not_found, job.invalid, policy.epsilon, policy.delta, policy.memory, budget.exceeded, budget.unit, policy.unit.
        """
        return self._call("train.check", {"dataset": dataset, "spec": spec, "stream": stream, "measurement": measurement, "queryEpsilon": queryEpsilon, "medianEpsilon": medianEpsilon})

    def charge(self, *, dataset: str, measurement: TrainCheckMeasurement) -> TrainChargeResult:
        """Charge the measurement of a file's schema to the budget of its records.

        Roles: admin.
        Errors: data.not_found, data.changed, budget.exceeded, budget.unit, policy.unit.
        """
        return self._call("train.charge", {"dataset": dataset, "measurement": measurement})

    def outline(self, *, path: str, label: str, sheet: str | None = None, decimal: Literal["point", "comma"] | None = None, dateFormat: str | None = None, missingValues: List[Any] | Any | None = None, formats: dict[str, DataAddFormatsValue] | None = None, encoding: str | None = None, layout: List[Literal["row-names", "trailing-separator", "literal-quotes"]] | None = None, person: str | Literal[False] | None = None, model: Literal["additive", "linear_regression", "logistic_regression", "softmax_regression", "multilayer_perceptron", "explainable_boosting", "boosted_trees"] | None = None, headerLine: int | None = None, bounds: List[str] | None = None, categories: List[str] | None = None, ignore: List[str] | None = None, features: List[str] | None = None) -> TrainOutlineResult:
        """List the columns of a file for train.propose, from its header and the declarations; nothing is measured or spent.

        Roles: admin.
        Errors: data.unreadable, data.no_header, data.missing_person, train.no_column, train.no_features, train.bad_declaration.
        """
        return self._call("train.outline", {"path": path, "label": label, "sheet": sheet, "decimal": decimal, "dateFormat": dateFormat, "missingValues": missingValues, "formats": formats, "encoding": encoding, "layout": layout, "person": person, "model": model, "headerLine": headerLine, "bounds": bounds, "categories": categories, "ignore": ignore, "features": features})

    def propose(self, *, path: str, label: str, epsilon: float, schema: dict[str, Any], sheet: str | None = None, decimal: Literal["point", "comma"] | None = None, dateFormat: str | None = None, missingValues: List[Any] | Any | None = None, formats: dict[str, DataAddFormatsValue] | None = None, encoding: str | None = None, layout: List[Literal["row-names", "trailing-separator", "literal-quotes"]] | None = None, stream: bool | None = None, statement: DataAddStatement | None = None, delta: float | None = None, model: Literal["additive", "linear_regression", "logistic_regression", "softmax_regression", "multilayer_perceptron", "explainable_boosting", "boosted_trees"] | None = None, hidden: int | None = None, rounds: int | None = None, format: Literal["onnx", "tfjs", "safetensors", "xgboost"] | None = None, rowsPerPerson: int | None = None, sitesPerPerson: int | None = None, event: str | None = None, name: str | None = None, waitFor: str | List[str] | None = None, accept: bool | None = None) -> TrainStartResultProposed:
        """Measure a file with noise, and propose that the members measure theirs and train on them, within one epsilon and one approval.

        Roles: admin.
        Errors: federation.not_member, data.unreadable, data.not_records, data.unlikely_values, job.invalid, job.upgrade_needed, train.too_few_records, budget.exceeded, budget.unit.
        """
        return self._call("train.propose", {"path": path, "label": label, "epsilon": epsilon, "schema": schema, "sheet": sheet, "decimal": decimal, "dateFormat": dateFormat, "missingValues": missingValues, "formats": formats, "encoding": encoding, "layout": layout, "stream": stream, "statement": statement, "delta": delta, "model": model, "hidden": hidden, "rounds": rounds, "format": format, "rowsPerPerson": rowsPerPerson, "sitesPerPerson": sitesPerPerson, "event": event, "name": name, "waitFor": waitFor, "accept": accept})

    def progress(self, *, job: str) -> TrainProgressResult:
        """Show the local progress of a proposal from train.start or train.propose, and how this organization's file differs from the others.

        Roles: admin, privacy_officer.
        Errors: job.not_found.
        """
        return self._call("train.progress", {"job": job})


class BudgetMethods(Group):
    def show(self, *, dataset: str | None = None, chargesBefore: int | None = None) -> BudgetShowResult:
        """Show the limits, spending and charges of one account, or the budgets of all datasets.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: budget.not_found.
        """
        return self._call("budget.show", {"dataset": dataset, "chargesBefore": chargesBefore})

    def tree(self) -> BudgetTreeResult:
        """List all accounts, parents before their children.

        Roles: admin, data_scientist, privacy_officer, auditor.
        """
        return self._call("budget.tree", {})

    def set(self, *, dataset: str, epsilon: float, delta: float | None = None) -> Budget:
        """Set an account's limits on epsilon and delta.

        Roles: admin, privacy_officer.
        Errors: budget.not_found, budget.below_spent, budget.delegated, budget.too_large.
        """
        return self._call("budget.set", {"dataset": dataset, "epsilon": epsilon, "delta": delta})

    def open(self, *, account: str, kind: Literal["federation", "organization", "unit", "dataset", "job"], epsilon: float, delta: float, parent: str | None = None, composition: Literal["adaptive", "planned"] | None = None, children: Literal["sequential", "disjoint"] | None = None, expiresAt: str | None = None, renewEveryDays: int | None = None) -> BudgetAccount:
        """Open an account for a federation share, organization, unit, dataset or job.

        Roles: admin, privacy_officer.
        Errors: budget.account_exists, budget.bad_place, budget.not_found, budget.too_large.
        """
        return self._call("budget.open", {"account": account, "kind": kind, "epsilon": epsilon, "delta": delta, "parent": parent, "composition": composition, "children": children, "expiresAt": expiresAt, "renewEveryDays": renewEveryDays})

    def place(self, *, account: str, parent: str) -> BudgetAccount:
        """Move an account and its spending under another account.

        Roles: admin, privacy_officer.
        Errors: budget.bad_place, budget.in_use, budget.not_found.
        """
        return self._call("budget.place", {"account": account, "parent": parent})

    def delegate(self, *, account: str, epsilon: float, delta: float | None = None) -> BudgetAccount:
        """Reserve part of the parent's limits for an account, and make that the account's limits.

        Roles: admin, privacy_officer.
        Errors: budget.exceeded, budget.in_use, budget.below_spent, budget.bad_place, budget.not_found, budget.too_large.
        """
        return self._call("budget.delegate", {"account": account, "epsilon": epsilon, "delta": delta})

    def transfer(self, *, from_: str, to: str, epsilon: float, delta: float | None = None) -> BudgetTransferResult:
        """Transfer part of an account's limits to a sibling.

        Roles: admin, privacy_officer.
        Errors: budget.bad_transfer, budget.below_spent, budget.not_found, budget.too_large.
        """
        return self._call("budget.transfer", {"from": from_, "to": to, "epsilon": epsilon, "delta": delta})

    def freeze(self, *, account: str, reason: str | None = None) -> BudgetAccount:
        """Block all charges to an account and its descendants.

        Roles: admin, privacy_officer.
        Errors: budget.not_found.
        """
        return self._call("budget.freeze", {"account": account, "reason": reason})

    def unfreeze(self, *, account: str, force: bool | None = None) -> UnfrozenAccount:
        """Allow charges to a frozen account again.

        Roles: admin, privacy_officer.
        Errors: budget.not_found, budget.reports_missing.
        """
        return self._call("budget.unfreeze", {"account": account, "force": force})

    def missed(self) -> UnfrozenAccountMissed:
        """After a restore, show who has reported the jobs since the backup, and what was charged for them.

        Roles: admin, privacy_officer, auditor.
        """
        return self._call("budget.missed", {})

    def attribute(self, *, missed: str, to: str | None = None, gone: bool | None = None, token: str | None = None) -> UnfrozenAccountMissed:
        """After a restore, attribute jobs that ran since the backup to the dataset that they read, or to the access token that submitted one.

        Roles: admin, privacy_officer.
        Errors: budget.not_found, budget.analyst_not_found.
        """
        return self._call("budget.attribute", {"missed": missed, "to": to, "gone": gone, "token": token})

    def expire(self, *, account: str, expiresAt: str) -> BudgetAccount:
        """Set the time after which an account cannot be charged.

        Roles: admin, privacy_officer.
        Errors: budget.not_found.
        """
        return self._call("budget.expire", {"account": account, "expiresAt": expiresAt})

    def renew(self, *, account: str) -> BudgetAccount:
        """Start a new period for an account; spending resets against its limits, but its lifetime total continues.

        Roles: admin, privacy_officer.
        Errors: budget.bad_place, budget.exceeded, budget.not_found.
        """
        return self._call("budget.renew", {"account": account})

    def limit(self, *, account: str, analyst: str, epsilon: float | None = None) -> BudgetAccount:
        """Set or remove a limit on one analyst's spending from an account.

        Roles: admin, privacy_officer.
        Errors: budget.not_found.
        """
        return self._call("budget.limit", {"account": account, "analyst": analyst, "epsilon": epsilon})

    def report(self, *, account: str | None = None, job: str | None = None, mechanism: str | None = None, since: str | None = None, until: str | None = None, latestJobs: int | None = None) -> BudgetReport:
        """Total the charges of a period by dataset, job, mechanism and data partition.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: budget.not_found.
        """
        return self._call("budget.report", {"account": account, "job": job, "mechanism": mechanism, "since": since, "until": until, "latestJobs": latestJobs})

    def state(self, *, account: str, ceiling: float | None = None, show: List[str] | None = None, delivery: int | None = None) -> StatedBudget:
        """Get signed commitments to a dataset's budget, with the inputs for a proof that it is within its limit.

        Roles: admin, privacy_officer.
        Errors: budget.not_found, budget.unprovable.
        """
        return self._call("budget.state", {"account": account, "ceiling": ceiling, "show": show, "delivery": delivery})

    def clock(self) -> BudgetTime:
        """Show the time that budget renewals use, and whether the clock has jumped.

        Roles: admin, data_scientist, privacy_officer, auditor.
        """
        return self._call("budget.clock", {})

    def confirmClock(self) -> BudgetTime:
        """Confirm that the node's clock is correct after a jump.

        Roles: admin, privacy_officer.
        """
        return self._call("budget.confirmClock", {})

    def audit(self) -> BudgetAudit:
        """Replay the whole journal and compare the charges with the executed mechanisms.

        Roles: admin, privacy_officer, auditor.
        """
        return self._call("budget.audit", {})


class AuditMethods(Group):
    def entries(self, *, from_: int | None = None, to: int | None = None, limit: int | None = None, types: List[str] | None = None, job: str | None = None, dataset: str | None = None, actor: str | None = None, since: str | None = None, until: str | None = None, waitSeconds: int | None = None) -> AuditEntriesResult:
        """List the newest matching audit log entries, or those from a given index; pass `next` to continue.

        Roles: admin, privacy_officer, auditor.
        """
        return self._call("audit.entries", {"from": from_, "to": to, "limit": limit, "types": types, "job": job, "dataset": dataset, "actor": actor, "since": since, "until": until, "waitSeconds": waitSeconds})

    def show(self, *, index: int) -> AuditShowResult:
        """Show one audit log entry with its Merkle leaf hash.

        Roles: admin, privacy_officer, auditor.
        Errors: audit.not_found.
        """
        return self._call("audit.show", {"index": index})

    def checkpoint(self, *, member: str | None = None) -> AuditCheckpointResult:
        """Get a cosigned checkpoint of this node's log, or the latest checkpoint that it witnessed for a member.

        Roles: admin, privacy_officer, auditor.
        Errors: audit.log_not_found, audit.ambiguous.
        """
        return self._call("audit.checkpoint", {"member": member})

    def policy(self, *, member: str | None = None) -> AuditPolicyResult:
        """Get the public keys of a log and its witnesses, and the required number of cosignatures.

        Roles: admin, privacy_officer, auditor.
        Errors: audit.log_not_found, audit.ambiguous, audit.not_ready.
        """
        return self._call("audit.policy", {"member": member})

    def witnesses(self) -> AuditWitnessesResult:
        """Show how much of each member's log is cosigned, and any alarms with their evidence.

        Roles: admin, privacy_officer, auditor.
        """
        return self._call("audit.witnesses", {})

    def export(self, *, from_: int | None = None, to: int | None = None, knownSizes: List[int] | None = None) -> AuditExportResult:
        """Get the header of an audit bundle for offline verification; append the lines from `audit.leaves`.

        Roles: admin, privacy_officer, auditor.
        Errors: audit.not_found, audit.unsigned.
        """
        return self._call("audit.export", {"from": from_, "to": to, "knownSizes": knownSizes})

    def leaves(self, *, from_: int, to: int) -> AuditLeavesResult:
        """Get entries exactly as they were hashed, one per line, about 4 MiB per call.

        Roles: admin, privacy_officer, auditor.
        Errors: audit.not_found.
        """
        return self._call("audit.leaves", {"from": from_, "to": to})

    def prove(self, *, index: int) -> AuditProveResult:
        """Get an inclusion proof for one entry, without revealing the others.

        Roles: admin, privacy_officer, auditor.
        Errors: audit.not_found, audit.unsigned.
        """
        return self._call("audit.prove", {"index": index})

    def verify(self) -> AuditVerifyResult:
        """Rehash the stored log and compare it with every checkpoint.

        Roles: admin, privacy_officer, auditor.
        """
        return self._call("audit.verify", {})

    def checks(self) -> AuditChecksResult:
        """Show whether each of the node's automatic checks can run, and how far a running one has read.

        Roles: admin, privacy_officer, auditor.
        """
        return self._call("audit.checks", {})


class PrivacyMethods(Group):
    def plan(self, *, epsilon: float, delta: float, phases: List[PrivacyPlanPhases], sitesPerPerson: int | None = None, strategy: Literal["uniform", "increasing", "decreasing", "geometric", "sensitivity_proportional", "optimal"] | None = None, ratio: float | None = None) -> Allocation:
        """Allocate epsilon and delta across phases or rounds, and report the composed total.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: privacy.bad_plan, privacy.unreachable_target.
        """
        return self._call("privacy.plan", {"epsilon": epsilon, "delta": delta, "phases": phases, "sitesPerPerson": sitesPerPerson, "strategy": strategy, "ratio": ratio})

    def cost(self, *, dataset: str, samplingProbability: float, noiseMultiplier: float, rounds: int, sitesPerPerson: int | None = None) -> Cost:
        """Estimate what training rounds would cost a dataset's budget, and how many still fit; nothing is charged.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: data.not_found.
        """
        return self._call("privacy.cost", {"dataset": dataset, "samplingProbability": samplingProbability, "noiseMultiplier": noiseMultiplier, "rounds": rounds, "sitesPerPerson": sitesPerPerson})

    def forecast(self, *, dataset: str, windowDays: float | None = None) -> ForecastView:
        """Forecast when a dataset's budget will run out at the recent rate of charges.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: data.not_found.
        """
        return self._call("privacy.forecast", {"dataset": dataset, "windowDays": windowDays})

    def exhaustion(self, *, windowDays: float | None = None) -> Exhaustion:
        """Forecast when each dataset will reach its own limit or that of a parent account.

        Roles: admin, data_scientist, privacy_officer, auditor.
        """
        return self._call("privacy.exhaustion", {"windowDays": windowDays})

    def optimize(self, *, epsilon: float, delta: float, records: int, parameters: int, sitesPerPerson: int | None = None, utilityLimit: float | None = None, clipping: List[PrivacyOptimizeClipping] | None = None, largestWork: float | None = None, samplingProbabilities: List[float] | None = None, rounds: List[int] | None = None, frontier: List[float] | None = None) -> Optimization:
        """Find the sampling rate, rounds and noise that preserve the most signal within a privacy target, and the margin to a utility limit.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: privacy.bad_plan, privacy.unreachable_target.
        """
        return self._call("privacy.optimize", {"epsilon": epsilon, "delta": delta, "records": records, "parameters": parameters, "sitesPerPerson": sitesPerPerson, "utilityLimit": utilityLimit, "clipping": clipping, "largestWork": largestWork, "samplingProbabilities": samplingProbabilities, "rounds": rounds, "frontier": frontier})

    def audit(self, *, dataset: str, spec: dict[str, Any], attacker: Literal["sums", "model"] | None = None, canaries: int | None = None, rounds: int | None = None, participants: int | None = None, corruption: int | None = None, significance: float | None = None) -> AuditView:
        """Test a job's privacy claim by training with canaries on this node's records; no data leaves the node, and a violation is returned as a result, not as an error.

        Roles: admin, privacy_officer.
        Errors: data.not_found, job.invalid, audit.nothing_claimed, audit.unsupported.
        """
        return self._call("privacy.audit", {"dataset": dataset, "spec": spec, "attacker": attacker, "canaries": canaries, "rounds": rounds, "participants": participants, "corruption": corruption, "significance": significance})


class ComplianceMethods(Group):
    def status(self, *, job: str | None = None, account: str | None = None, federation: str | None = None, from_: str | None = None, to: str | None = None, laws: List[Literal["gdpr", "hipaa", "ccpa"]] | None = None, observe: bool | None = None) -> ComplianceStatusResult:
        """Show the state of each control, with its checks, evidence and attestations.

        Roles: admin, privacy_officer, auditor.
        Errors: compliance.scope_not_found, compliance.bad_period.
        """
        return self._call("compliance.status", {"job": job, "account": account, "federation": federation, "from": from_, "to": to, "laws": laws, "observe": observe})

    def attest(self, *, attestation: str, role: str, documentSha256: str, reference: str | None = None, expiresAt: str | None = None) -> ComplianceStatusResultLawsControlsAttestations:
        """File an attestation for a control in a named role, with a document hash and an expiry.

        Roles: admin, privacy_officer.
        Errors: compliance.attestation_not_found, compliance.wrong_role, compliance.bad_expiry.
        """
        return self._call("compliance.attest", {"attestation": attestation, "role": role, "documentSha256": documentSha256, "reference": reference, "expiresAt": expiresAt})

    def withdraw(self, *, attestation: str) -> ComplianceStatusResultLawsControlsAttestations:
        """Withdraw an attestation.

        Roles: admin, privacy_officer.
        Errors: compliance.attestation_not_found.
        """
        return self._call("compliance.withdraw", {"attestation": attestation})

    def profile(self, *, name: str, country: str, roles: List[Literal["controller", "joint_controller", "processor", "covered_entity", "business_associate", "business", "service_provider"]], contact: str) -> ComplianceProfileResult:
        """Declare the organization's name, country, legal roles and contact.

        Roles: admin, privacy_officer.
        """
        return self._call("compliance.profile", {"name": name, "country": country, "roles": roles, "contact": contact})

    def applicability(self, *, subject: str, excludedBecause: str | None = None) -> ComplianceProfileResult:
        """Declare a law or conditional control not applicable; omit the reason to make it applicable again.

        Roles: admin, privacy_officer.
        Errors: compliance.control_not_found, compliance.always_applies.
        """
        return self._call("compliance.applicability", {"subject": subject, "excludedBecause": excludedBecause})

    def agreement(self, *, member: str, documentSha256: str, country: str, validFrom: str, expiresAt: str, reference: str | None = None, transferInstrument: str | None = None) -> ComplianceProfileResult:
        """Record a contract with another member by its hash and term.

        Roles: admin, privacy_officer.
        Errors: compliance.member_not_found, compliance.bad_expiry.
        """
        return self._call("compliance.agreement", {"member": member, "documentSha256": documentSha256, "country": country, "validFrom": validFrom, "expiresAt": expiresAt, "reference": reference, "transferInstrument": transferInstrument})

    def review(self, *, through: int, documentSha256: str, reference: str | None = None) -> ComplianceProfileResult:
        """Mark alarms, crashes and bursts of failed calls as reviewed, up to an audit log entry.

        Roles: admin, privacy_officer.
        Errors: audit.not_found.
        """
        return self._call("compliance.review", {"through": through, "documentSha256": documentSha256, "reference": reference})

    def records(self, *, kind: Literal["jobs", "budgets", "executions", "participants", "sessions", "compliance"], job: str | None = None, after: str | None = None, limit: int | None = None) -> ComplianceRecordsResult:
        """Get a page of stored records of jobs, budgets, executions, participants, sessions or compliance.

        Roles: admin, privacy_officer, auditor.
        """
        return self._call("compliance.records", {"kind": kind, "job": job, "after": after, "limit": limit})

    def report(self, *, job: str | None = None, account: str | None = None, federation: str | None = None, from_: str | None = None, to: str | None = None, laws: List[Literal["gdpr", "hipaa", "ccpa"]] | None = None, format: Literal["html", "pdf", "json", "oscal", "dpv", "csv"] | None = None, table: Literal["controls", "processing", "impact", "jobs", "disclosures", "exports", "requests", "erasures"] | None = None, logSize: int | None = None) -> ComplianceReportResult:
        """Generate a report of controls and registers as HTML, PDF, JSON, OSCAL, DPV or CSV.

        Roles: admin, privacy_officer, auditor.
        Errors: compliance.scope_not_found, compliance.bad_period, compliance.empty_period, compliance.entries_not_found, compliance.report_too_large.
        """
        return self._call("compliance.report", {"job": job, "account": account, "federation": federation, "from": from_, "to": to, "laws": laws, "format": format, "table": table, "logSize": logSize})


class ProcessingMethods(Group):
    def state(self, *, dataset: str, statement: DataAddStatement) -> DataAddStatement:
        """Record a dataset's purpose, legal basis, categories or retention; omitted fields keep their values.

        Roles: admin, privacy_officer.
        Errors: data.not_found.
        """
        return self._call("processing.state", {"dataset": dataset, "statement": statement})

    def show(self, *, dataset: str) -> DataAddStatement:
        """Show a dataset's processing statement.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: data.not_found.
        """
        return self._call("processing.show", {"dataset": dataset})


class RequestMethods(Group):
    def open(self, *, law: Literal["gdpr", "hipaa", "ccpa"], right: Literal["access", "correction", "erasure", "restriction", "portability", "objection", "opt_out", "accounting"], receivedOn: str | None = None, dataset: str | None = None) -> RequestOpenResult:
        """Record a data subject request; returns a random reference and the deadline.

        Roles: admin, privacy_officer.
        Errors: compliance.unknown_right, compliance.future_request, data.not_found.
        """
        return self._call("request.open", {"law": law, "right": right, "receivedOn": receivedOn, "dataset": dataset})

    def extend(self, *, reference: str) -> RequestOpenResult:
        """Extend a request's deadline, once and by as much as its law allows.

        Roles: admin, privacy_officer.
        Errors: compliance.request_not_found, compliance.already_closed, compliance.not_extendable.
        """
        return self._call("request.extend", {"reference": reference})

    def close(self, *, reference: str, outcome: Literal["fulfilled", "partly_fulfilled", "denied", "no_records", "withdrawn"]) -> RequestOpenResult:
        """Record that a request has been answered.

        Roles: admin, privacy_officer.
        Errors: compliance.request_not_found, compliance.already_closed.
        """
        return self._call("request.close", {"reference": reference, "outcome": outcome})

    def list(self) -> RequestListResult:
        """List data subject requests, earliest deadline first.

        Roles: admin, privacy_officer, auditor.
        """
        return self._call("request.list", {})


class ErasureMethods(Group):
    def list(self, *, dataset: str) -> ErasureListResult:
        """List the jobs whose models or results depend on a dataset, including through their starting models.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: data.not_found.
        """
        return self._call("erasure.list", {"dataset": dataset})

    def show(self, *, dataset: str) -> ErasureShowResult:
        """Show what erasing a dataset would withdraw and stop, and which jobs remain to be retrained.

        Roles: admin, privacy_officer, auditor.
        Errors: data.not_found.
        """
        return self._call("erasure.show", {"dataset": dataset})

    def order(self, *, dataset: str, reference: str | None = None, shared: bool | None = None) -> ErasureOrderResult:
        """Withdraw a dataset: unregister it, stop its jobs, and mark dependent models and results for retraining.

        Roles: admin, privacy_officer.
        Errors: data.not_found, compliance.shared_budget, compliance.copy_remains, compliance.request_not_found, compliance.already_closed.
        """
        return self._call("erasure.order", {"dataset": dataset, "reference": reference, "shared": shared})

    def retrain(self, *, job: str, start: str | Literal["random"] | None = None) -> ErasureRetrainResult:
        """Propose a job again without the withdrawn records; `start` is a model hash or `random`.

        Roles: admin, data_scientist, privacy_officer.
        Errors: job.not_found, compliance.not_affected, compliance.already_retrained, compliance.same_records, compliance.affected_start, compliance.cannot_retrain, policy.second_person.
        """
        return self._call("erasure.retrain", {"job": job, "start": start})


class AlertMethods(Group):
    def list(self, *, resolved: bool | None = None) -> AlertListResult:
        """List alerts, and each route's pending notifications.

        Roles: admin, privacy_officer, auditor.
        """
        return self._call("alert.list", {"resolved": resolved})

    def resolve(self, *, id: str) -> ComplianceRecordsResultRecords:
        """Resolve an alert about an event that has been handled.

        Roles: admin, privacy_officer.
        Errors: alert.not_found, alert.still_holds.
        """
        return self._call("alert.resolve", {"id": id})

    def test(self, *, route: str | None = None) -> AlertTestResult:
        """Send a test alert and record the outcome in the audit log.

        Roles: admin, privacy_officer.
        Errors: alert.route_not_found.
        """
        return self._call("alert.test", {"route": route})

    def retry(self, *, route: str | None = None) -> AlertRetryResult:
        """Retry pending and undeliverable notifications now.

        Roles: admin, privacy_officer.
        Errors: alert.route_not_found.
        """
        return self._call("alert.retry", {"route": route})


class TuningMethods(Group):
    def start(self, *, spec: dict[str, Any], tuning: dict[str, Any]) -> TuningView:
        """Tune a job's hyperparameters on a local dataset with a secret number of trials; the full cost is charged before the first trial.

        Roles: admin, data_scientist.
        Errors: job.invalid, tuning.unsupported, tuning.unreachable_target, data.not_found, budget.exceeded, budget.unit, policy.unit.
        """
        return self._call("tuning.start", {"spec": spec, "tuning": tuning})

    def show(self, *, tuning: str) -> TuningView:
        """Show the state of a tuning run and the settings that it chose.

        Roles: admin, data_scientist.
        Errors: tuning.not_found.
        """
        return self._call("tuning.show", {"tuning": tuning})


class UploadMethods(Group):
    def validate(self, *, job: str, file: UploadValidateFile, analysis: int | str | None = None, horizons: List[float] | None = None, mapping: dict[str, Any] | None = None, sheet: str | None = None, decimal: Literal["point", "comma"] | None = None, dateFormat: str | None = None, missingValues: List[Any] | Any | None = None, formats: dict[str, DataAddFormatsValue] | None = None, encoding: str | None = None, layout: List[Literal["row-names", "trailing-separator", "literal-quotes"]] | None = None, by: str | ModelEvaluateBy21 | ModelEvaluateBy22 | None = None, where: str | None = None, thresholds: List[float] | None = None, weights: Literal["persons", "rows"] | None = None, against: str | None = None, againstColumn: str | None = None, accept: bool | None = None, report: Literal["html", "pdf", "docx", "csv"] | None = None) -> UploadValidateResult:
        """Measure a model as model.validate does, on a labeled file that the caller sends; only an admin learns whether it overlaps the training data.

        Roles: admin, data_scientist.
        Errors: upload.too_large, upload.busy, upload.needs_images, model.not_found, model.removed, model.clustered, model.several_fits, model.cannot_predict, model.not_finite, model.bad_input, model.bad_horizon, data.wrong_columns, data.not_records, data.unlikely_values, data.bad_mapping, data.unknown_label, evaluation.no_records, evaluation.bad_groups.
        """
        return self._call("upload.validate", {"job": job, "file": file, "analysis": analysis, "horizons": horizons, "mapping": mapping, "sheet": sheet, "decimal": decimal, "dateFormat": dateFormat, "missingValues": missingValues, "formats": formats, "encoding": encoding, "layout": layout, "by": by, "where": where, "thresholds": thresholds, "weights": weights, "against": against, "againstColumn": againstColumn, "accept": accept, "report": report})

    def predict(self, *, job: str, file: UploadValidateFile, analysis: int | str | None = None, horizons: List[float] | None = None, mapping: dict[str, Any] | None = None, sheet: str | None = None, decimal: Literal["point", "comma"] | None = None, dateFormat: str | None = None, missingValues: List[Any] | Any | None = None, formats: dict[str, DataAddFormatsValue] | None = None, encoding: str | None = None, layout: List[Literal["row-names", "trailing-separator", "literal-quotes"]] | None = None, threshold: float | None = None, accept: bool | None = None) -> UploadPredictResult:
        """Predict every row of a file that the caller sends, and return the predictions as CSV.

        Roles: admin, data_scientist.
        Errors: upload.too_large, upload.busy, upload.needs_images, model.not_found, model.removed, model.clustered, model.several_fits, model.cannot_predict, model.not_finite, model.bad_input, model.bad_horizon, data.wrong_columns, data.not_records, data.unlikely_values, data.bad_mapping, model.bad_threshold, usage.invalid_file, usage.file_too_large.
        """
        return self._call("upload.predict", {"job": job, "file": file, "analysis": analysis, "horizons": horizons, "mapping": mapping, "sheet": sheet, "decimal": decimal, "dateFormat": dateFormat, "missingValues": missingValues, "formats": formats, "encoding": encoding, "layout": layout, "threshold": threshold, "accept": accept})


class TokenMethods(Group):
    def create(self, *, name: str, role: Literal["admin", "data_scientist", "privacy_officer", "auditor"], expiresInDays: int | None = None) -> TokenCreateResult:
        """Create an access token; its secret is returned once and is not stored.

        Roles: admin.
        Errors: token.exists, token.too_many.
        """
        return self._call("token.create", {"name": name, "role": role, "expiresInDays": expiresInDays})

    def list(self) -> TokenListResult:
        """List access tokens with role, expiry and revocation.

        Roles: admin, auditor.
        """
        return self._call("token.list", {})

    def rotate(self, *, token: str) -> TokenRotateResult1 | TokenRotateResult2:
        """Replace a token with a new one of the same name, role and lifetime, and revoke the old one; the data directory's token is written to its file.

        Roles: admin.
        Errors: token.not_found, token.exists, token.too_many.
        """
        return self._call("token.rotate", {"token": token})

    def revoke(self, *, id: str) -> TokenView:
        """Revoke an access token by ID, and close its event streams.

        Roles: admin.
        Errors: token.not_found.
        """
        return self._call("token.revoke", {"id": id})


class DashboardMethods(Group):
    def link(self, *, role: Literal["admin", "data_scientist", "privacy_officer", "auditor"] | None = None, origin: str | None = None) -> DashboardLinkResult:
        """Create a single-use dashboard sign-in link that expires in five minutes.

        Roles: admin, data_scientist, privacy_officer, auditor.
        Errors: dashboard.disabled, dashboard.unavailable, rpc.port_taken.
        """
        return self._call("dashboard.link", {"role": role, "origin": origin})


class SessionMethods(Group):
    def list(self) -> SessionListResult:
        """List open dashboard sessions.

        Roles: admin, auditor.
        """
        return self._call("session.list", {})

    def revoke(self, *, id: str) -> SessionListResult:
        """End a dashboard session by its ID, or all sessions of a token name or a person's ID.

        Roles: admin.
        Errors: dashboard.session_not_found.
        """
        return self._call("session.revoke", {"id": id})


class Methods:
    """All methods, by area."""

    def __init__(self, call: Callable[..., Any]) -> None:
        self.node = NodeMethods(call)
        self.advisory = AdvisoryMethods(call)
        self.peer = PeerMethods(call)
        self.disk = DiskMethods(call)
        self.backup = BackupMethods(call)
        self.federation = FederationMethods(call)
        self.keys = KeysMethods(call)
        self.data = DataMethods(call)
        self.file = FileMethods(call)
        self.job = JobMethods(call)
        self.schedule = ScheduleMethods(call)
        self.model = ModelMethods(call)
        self.mlflow = MlflowMethods(call)
        self.trainer = TrainerMethods(call)
        self.opening = OpeningMethods(call)
        self.inbox = InboxMethods(call)
        self.approval = ApprovalMethods(call)
        self.query = QueryMethods(call)
        self.train = TrainMethods(call)
        self.budget = BudgetMethods(call)
        self.audit = AuditMethods(call)
        self.privacy = PrivacyMethods(call)
        self.compliance = ComplianceMethods(call)
        self.processing = ProcessingMethods(call)
        self.request = RequestMethods(call)
        self.erasure = ErasureMethods(call)
        self.alert = AlertMethods(call)
        self.tuning = TuningMethods(call)
        self.upload = UploadMethods(call)
        self.token = TokenMethods(call)
        self.dashboard = DashboardMethods(call)
        self.session = SessionMethods(call)
