/** For each check, logs on which it fails, lacks evidence or passes. */
import type { CheckId } from "#src/compliance/checks/allChecks.ts";
import {
	changed,
	configuration,
	type Draft,
	day,
	daysLater,
	draft,
	HASH,
	job,
	KEPT,
	TOKEN,
	without,
} from "./keptLog.ts";

/** A log whose only job is exact, and was approved by a person. */
export const EXACT = changed("job.proposed", { privacy: undefined });
export const automatic = (drafts: Draft[]) => changed("job.accepted", { by: "policy" }, drafts);
const unhidden = changed("job.proposed", { protocol: "gossip", secureAggregation: false });
const damaged = draft("store.damaged", { part: "blobs" });
const failedCalls = draft("auth.failed", { reason: "unknown", calls: 51 });
const unwatched = changed("node.started", { configuration: configuration({ autoApproveJobs: true }) });
const refund = draft("budget.refunded", { chargeId: "j1", attempt: 0 }, { job: "j1" });
const tokens = (token: Partial<typeof TOKEN>) =>
	changed("observed.tokens", { live: [{ ...TOKEN, ...token }] });
const session = (idleMinutes: number, sessionHours: number) =>
	draft("session.opened", { session: "s1", tokenId: TOKEN.id, role: TOKEN.role, idleMinutes, sessionHours });
const refuted = changed("observed.attack", { violated: true });

export const FAILING: [CheckId, Draft[]][] = [
	["access.roles", tokens({ role: "admin" })],
	["access.expiry", tokens({ expiresAt: day(91) })],
	["access.sessions", [...KEPT, session(31, 12)]],
	["access.sessions", [...KEPT, session(30, 13)]],
	["access.granted", tokens({ role: "auditor" })],
	["access.granted", without("token.created")],
	["access.dormant", tokens({ createdAt: day(-91) })],
	["access.failures", [...KEPT, failedCalls, failedCalls]],
	["alarms.reviewed", [...KEPT, damaged]],
	["alerts.tested", changed("alert.tested", { code: "egress.timeout" })],
	["alerts.tested", daysLater(93)],
	["backups.recent", daysLater(8)],
	["budgets.limits", changed("budget.charged", { epsilonAfter: 10.01 })],
	["budgets.replayed", changed("observed.ledger", { differences: 1 })],
	["cryptography.known_answers", changed("observed.cryptography", { failed: ["HKDF"] })],
	["data.columns", changed("data.used", { columns: ["income"] })],
	["data.identifiers", changed("data.added", { columns: ["lastName"] })],
	["data.retention_kept", changed("processing.stated", { retainUntil: "2026-02-28" })],
	["data.safe_harbor", changed("data.added", { columns: ["zip"] })],
	["data.safe_harbor", changed("observed.dataset", { datesAndHighAges: ["age"] })],
	["data.unchanged", changed("observed.dataset", { unchanged: false })],
	["data.unlinked", changed("job.proposed", { technique: "secure_mpc", comparesKeys: true })],
	["data.use_logged", without("data.used")],
	["erasure.withdrawn", without("data.removed")],
	["erasure.withdrawn", [...KEPT, ...job("j2", "old")]],
	["jobs.accepted", changed("job.accepted", { specificationHash: "00".repeat(32) })],
	["jobs.accepted", [...without("job.accepted"), job("j1")[1]!]],
	["jobs.hidden_updates", unhidden],
	["jobs.private", automatic(EXACT)],
	["jobs.exact_approved", automatic(EXACT)],
	["jobs.exact_approved", changed("job.accepted", { specificationHash: "00".repeat(32) }, EXACT)],
	["jobs.exact_approved", [...EXACT.filter(({ type }) => type !== "job.accepted"), job("j1")[1]!]],
	["jobs.unhidden_approved", automatic(unhidden)],
	["jobs.reviewed", changed("job.accepted", { by: "policy" })],
	["keys.refreshed", daysLater(367)],
	["log.verified", [...KEPT, draft("log.verified", { size: 1, checkpoints: 0, holds: false })]],
	["log.witnessed", daysLater(0.05, changed("log.checkpoint", { size: 5 }))],
	["members.agreements", changed("compliance.agreement", { expiresAt: day(0) })],
	["members.agreements", changed("compliance.agreement", { validFrom: day(1) })],
	["members.transfers", changed("compliance.agreement", { country: "US" })],
	["messages.recipients", changed("messages.sent", { peer: "stranger" })],
	["network.clock", changed("observed.clock", { offsetMinutes: 2 })],
	["network.encrypted", changed("observed.connections", { encryption: ["/noise", "none"] })],
	[
		"network.rpc",
		changed("node.started", { configuration: { ...configuration(), rpc: { http: { host: "::" } } } }),
	],
	["node.orderly", changed("node.started", { afterCrash: true })],
	["policy.data_sets", unwatched],
	["policy.defaults", unwatched],
	["privacy.audited", [...refuted, ...KEPT.filter(({ type }) => type === "observed.attack")]],
	["privacy.membership", refuted],
	["releases.cohort", changed("release.made", { contributors: 2 })],
	["releases.paid", [...without("budget.charged"), job("j1")[4]!]],
	["releases.paid", KEPT.flatMap((entry) => (entry.type === "budget.charged" ? [entry, refund] : entry))],
	["reports.made", daysLater(367)],
	["requests.access", daysLater(31)],
	["requests.correction", daysLater(31)],
	["requests.erasure", daysLater(31)],
	["requests.opt_out", daysLater(31)],
	["requests.timely", daysLater(31)],
	["storage.passphrase", changed("observed.storage", { argon2id: { memoryKiB: 256, passes: 3 } })],
	["storage.permissions", changed("observed.storage", { openToOthers: ["keystore"] })],
	["storage.sealed", changed("observed.storage", { inClear: ["journal"] })],
];

export const UNKNOWN: [CheckId, Draft[]][] = [
	["budgets.replayed", [...KEPT, ...job("j2")]],
	["data.hipaa_permission", changed("processing.stated", { hipaaPermission: undefined })],
	["data.identifiers", changed("data.added", { furtherColumns: 1 })],
	["data.identifiers", changed("observed.dataset", { datesAndHighAges: undefined })],
	["data.legal_basis", changed("processing.stated", { specialCondition: undefined })],
	[
		"data.purpose",
		[...without("processing.stated"), ...KEPT.filter(({ type }) => type === "processing.stated")],
	],
	["data.register", changed("processing.stated", { transfers: undefined })],
	["data.retention_stated", without("processing.stated")],
	["privacy.audited", changed("observed.attack", { claimedEpsilon: 6.1 })],
	["privacy.audited", changed("observed.attack", { inconclusive: true })],
	["data.use_logged", changed("release.made", { chargeIds: [] }, without("data.used"))],
	["jobs.private", without("job.proposed")],
	["jobs.private", EXACT],
	["log.whole", changed("log.began", { earlierRecords: 9 })],
	["log.witnessed", changed("log.checkpoint", { witnesses: [] })],
	["members.agreements", without("compliance.agreement")],
	["models.traced", without("job.proposed")],
	["node.inventory", without("node.started")],
	["organization.profile", without("compliance.profile")],
	["privacy.membership", changed("observed.attack", { attacker: "sums" })],
	["releases.paid", changed("release.made", { chargeIds: [] })],
	["requests.timely", without("request.received")],
	["storage.sealed", daysLater(2.1)],
];

const reviewed = (through: number) => draft("compliance.reviewed", { through, documentSha256: HASH });
const reference = "ccpa-access";

export const PASSING: [CheckId, Draft[]][] = [
	["access.sessions", [...KEPT, session(60, 24), session(30, 12)]],
	["alarms.reviewed", [...KEPT, damaged, reviewed(KEPT.length)]],
	["access.failures", [...KEPT, failedCalls, { ...failedCalls, time: day(0.5) }]],
	["access.failures", [...KEPT, failedCalls, failedCalls, reviewed(KEPT.length + 1)]],
	["jobs.exact_approved", EXACT],
	["jobs.unhidden_approved", unhidden],
	["members.transfers", changed("compliance.agreement", { country: "US", transferInstrument: "SCC" })],
	["releases.paid", changed("release.made", { chargeIds: [], round: 0 })],
	["requests.access", daysLater(30.99)],
	[
		"requests.access",
		daysLater(40, [...KEPT, draft("request.extended", { reference, dueOn: "2026-05-01" })]),
	],
	["requests.access", daysLater(40, [...KEPT, draft("request.closed", { reference, outcome: "denied" })])],
];
