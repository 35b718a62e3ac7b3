/** The conditions that trigger alert rules, read through the admin RPC. */

import { hasCode } from "#crypto/error.ts";
import type { LocalRpc } from "#node/api/localRpc.ts";
import type { Rule } from "#node/api/operations/alertRules.ts";
import { countReachableWithRecords } from "#node/federation/reachable.ts";
import type { CheckId } from "#src/compliance/checks/allChecks.ts";
import { afterDayMs } from "#src/compliance/evidence/deadlines.ts";
import { DAY_MS } from "#src/compliance/evidence/evidence.ts";
import type { Cause } from "../alert.ts";
import type { Condition } from "./conditionWatch.ts";

type Rpc = Pick<LocalRpc, "call">;

const MINUTE_MS = 60_000;
const AWAY_MS = 5 * MINUTE_MS;
/** A request that the policy answers stays in the inbox briefly, and should not trigger an alert. */
const POLICY_ANSWER_MS = 6000;
/** The time that an operator has for the first backup, once a dataset is registered. */
const FIRST_BACKUP_MS = DAY_MS;
/** The last 1% of a budget is too little for a useful job. */
const SPENT_SHARES = [
	[0.99, "budget.spent"],
	[0.95, "budget.nearly_spent"],
	[0.8, "budget.low"],
] as const;

/** Other checks map to `check.failed`. False means that another rule already covers the check. */
const RULES_OF_CHECKS: Partial<Record<CheckId, Rule | false>> = {
	"access.failures": "auth.burst",
	"alarms.reviewed": false,
	"backups.recent": "backup.old",
	"budgets.limits": "privacy.violated",
	"budgets.replayed": "privacy.violated",
	"cryptography.known_answers": "safeguard.failed",
	"keys.refreshed": "key.old",
	"log.witnessed": false,
	"network.clock": false,
	"network.encrypted": false,
	"node.orderly": false,
	"storage.sealed": "safeguard.failed",
};

async function budgets(rpc: Rpc): Promise<Condition[]> {
	const { accounts } = await rpc.call("budget.tree", {});
	return accounts.flatMap(({ account, kind, epsilonSpent, epsilonRemaining, period, expiresAt }) => {
		// The ledger renews an account only with its next charge.
		if ([period.endsAt, expiresAt].some((end) => end && Date.parse(end) <= Date.now())) return [];
		const share = epsilonSpent === undefined ? 1 : epsilonSpent / (epsilonSpent + epsilonRemaining);
		const [, rule] = SPENT_SHARES.find(([least]) => share >= least) ?? [];
		// A job's account is meant to be spent.
		return rule === undefined || kind === "job" ? [] : { rule, key: account, subject: account };
	});
}

async function decisions(rpc: Rpc): Promise<Condition[]> {
	const { requests } = await rpc.call("inbox.list", {});
	return requests.map(({ id, kind, title }) => ({
		rule: "decision.waiting",
		key: `${kind}/${id}`,
		subject: title,
		labels: kind === "job" || kind === "continuation" ? { job: id } : {},
		forMs: POLICY_ANSWER_MS,
	}));
}

/** Each round is a separate condition, which ends when the next round starts. */
async function jobs(rpc: Rpc): Promise<Condition[]> {
	const listed = await rpc.call("job.list", { endedLimit: 0 }).catch(ignoreNoFederation);
	return (listed?.jobs ?? [])
		.filter(({ state, decision }) => decision === "accepted" && (state === "running" || state === "waiting"))
		.map(({ id, name, round }) => ({
			rule: "job.stuck",
			key: `${id}/${round}`,
			subject: name,
			labels: { job: id },
			forMs: 30 * MINUTE_MS,
		}));
}

async function federation(rpc: Rpc): Promise<Condition[]> {
	const view = await rpc.call("federation.show", {}).catch(ignoreNoFederation);
	if (!view?.members.some(({ self }) => self)) return [];
	const found: Condition[] = [];
	const away = view.members.filter((member) => !member.self && !member.connected);
	for (const { peer, organization: subject } of away)
		found.push({ rule: "member.away", key: peer, subject, labels: { peer }, forMs: AWAY_MS });
	if (away.length > view.mayBeDown) found.push({ rule: "quorum.lost", key: "", forMs: AWAY_MS });
	// If a quorum is enough for a round, `quorum.lost` already reports the same event.
	const { quorum, neededForRounds } = view;
	const isLikeQuorum =
		neededForRounds <= quorum && !view.members.some(({ withoutRecords }) => withoutRecords);
	const isBlocked =
		away.some(({ withoutRecords }) => !withoutRecords) && countReachableWithRecords(view) < neededForRounds;
	if (isBlocked && !isLikeQuorum) found.push({ rule: "rounds.blocked", key: "", forMs: AWAY_MS });
	const { logs, signedSize, required } = await rpc.call("audit.witnesses", {});
	const cosignedSize = logs.find((log) => log.self)?.cosignedSize ?? 0;
	if (required > 0 && cosignedSize < signedSize)
		found.push({ rule: "log.unwitnessed", key: `${cosignedSize}`, forMs: 15 * MINUTE_MS });
	return found;
}

async function key(rpc: Rpc): Promise<Condition[]> {
	const status = await rpc.call("keys.show", {}).catch(ignoreNoFederation);
	if (status === undefined) return [];
	const found = status.repairs.map(
		({ peer, organization: subject }): Condition => ({
			rule: "key.repair_waiting",
			key: peer,
			subject,
			labels: { peer },
			// Other holders may repair the share without approval.
			forMs: MINUTE_MS,
		}),
	);
	if (status.renewal?.overdue) found.push({ rule: "key.renewal_overdue", key: "" });
	if (status.conflict !== null) found.push({ rule: "key.conflict", key: "" });
	return found;
}

async function machine(rpc: Rpc): Promise<Condition[]> {
	const { disk, clock } = await rpc.call("node.resources", {});
	const found: Condition[] = [];
	if (disk.state !== "ok") found.push({ rule: "disk.low", key: "", forMs: MINUTE_MS });
	if (disk.state === "failed") found.push({ rule: "disk.full", key: "" });
	if (clock.hasJumped) found.push({ rule: "budget.renewal_paused", key: "" });
	if (clock.state !== "ok") found.push({ rule: "clock.off", key: "" });
	return found;
}

async function isFirstBackupDue(rpc: Rpc): Promise<boolean> {
	const { datasets } = await rpc.call("data.list", {});
	return datasets.some(({ addedAt }) => Date.now() - Date.parse(addedAt) > FIRST_BACKUP_MS);
}

async function compliance(rpc: Rpc, firing: readonly Cause[]): Promise<Condition[]> {
	const { laws, integrity } = await rpc.call("compliance.status", { observe: false });
	const failed = (rule: Rule, check: string) => ({ rule, key: check, subject: check, labels: { check } });
	// If the log fails verification, every check fails regardless of its subject.
	if (!integrity.verified) return [...firing, failed("safeguard.failed", "log.verified")];
	const controls = laws.flatMap((law) => law.controls).filter(({ state }) => state !== "not_applicable");
	const found: Condition[] = [];
	// A check with its own rule triggers an alert regardless of which laws apply.
	for (const { state, checks } of laws.flatMap((law) => law.controls))
		for (const { id } of checks.filter(({ outcome }) => outcome === "failed")) {
			const rule = RULES_OF_CHECKS[id as CheckId] ?? (state !== "not_applicable" && "check.failed");
			// A query in progress looks like a difference until the next replay, and a new dataset has no statement
			// yet.
			const forMs = rule === "check.failed" || id === "budgets.replayed" ? 10 * MINUTE_MS : 0;
			if (rule !== false) found.push({ ...failed(rule, id), forMs });
		}
	const checks = laws.flatMap((law) => law.controls).flatMap((control) => control.checks);
	const lacksBackup = checks.some(({ id, outcome }) => id === "backups.recent" && outcome === "no_evidence");
	if (lacksBackup && (await isFirstBackupDue(rpc))) found.push(failed("backup.old", "backups.recent"));
	for (const { id, standing, filed } of controls.flatMap(({ attestations }) => attestations))
		if (filed && standing !== "withdrawn" && Date.parse(filed.expiresAt) - Date.now() <= 30 * DAY_MS)
			found.push({ rule: "attestation.expiring", key: id, subject: id, labels: { attestation: id } });
	return found;
}

/** The reference never leaves the node, because the organization's case file links it to a person. */
async function deadlines(rpc: Rpc): Promise<Condition[]> {
	const { requests } = await rpc.call("request.list", {});
	return requests.flatMap(({ reference, dueOn, closedOn }): Condition | [] => {
		const leftMs = afterDayMs(dueOn) - Date.now();
		if (closedOn !== null || leftMs > 7 * DAY_MS) return [];
		return { rule: leftMs > 0 ? "deadline.near" : "deadline.missed", key: reference, subject: reference };
	});
}

async function checks(rpc: Rpc): Promise<Condition[]> {
	const listed = await rpc.call("audit.checks", {});
	return listed.checks
		.filter(({ problem }) => problem !== undefined)
		.map(({ name }) => ({ rule: "check.stalled", key: name, subject: name }));
}

async function expiries(rpc: Rpc): Promise<Condition[]> {
	const listed = await rpc.call("node.expiries", {});
	return listed.expiries.map(({ rule, name }) => ({ rule, key: name, subject: name }));
}

/** A job that is due may wait a little for the one before it, or for members after a start. */
async function schedules(rpc: Rpc): Promise<Condition[]> {
	const listed = await rpc.call("schedule.list", {});
	return listed.schedules
		.filter(({ problem }) => problem !== undefined)
		.map(({ name }) => ({ rule: "schedule.blocked", key: name, subject: name, forMs: 60 * MINUTE_MS }));
}

interface Source {
	read(rpc: Rpc, firing: readonly Cause[]): Promise<Condition[]>;
	/** The minimum time between reads while the node is active. */
	readonly busyMs: number;
	/** The time between reads while the node is idle. */
	readonly idleMs: number;
	readonly warmUpMs?: number;
}

/** After a start, the node must first re-evaluate jobs and reconnect to members. */
const warmUpMs = 2 * MINUTE_MS;

export const SOURCES: Readonly<Record<string, Source>> = {
	budgets: { read: budgets, busyMs: 0, idleMs: 10 * MINUTE_MS },
	decisions: { read: decisions, warmUpMs, busyMs: 0, idleMs: MINUTE_MS },
	jobs: { read: jobs, warmUpMs, busyMs: MINUTE_MS, idleMs: 10 * MINUTE_MS },
	federation: { read: federation, busyMs: 0, idleMs: MINUTE_MS },
	key: { read: key, warmUpMs, busyMs: 0, idleMs: MINUTE_MS },
	machine: { read: machine, warmUpMs, busyMs: MINUTE_MS, idleMs: MINUTE_MS },
	compliance: { read: compliance, busyMs: MINUTE_MS, idleMs: 60 * MINUTE_MS },
	checks: { read: checks, busyMs: MINUTE_MS, idleMs: MINUTE_MS },
	expiries: { read: expiries, warmUpMs, busyMs: 10 * MINUTE_MS, idleMs: 60 * MINUTE_MS },
	schedules: { read: schedules, warmUpMs, busyMs: 10 * MINUTE_MS, idleMs: 60 * MINUTE_MS },
	deadlines: { read: deadlines, busyMs: MINUTE_MS, idleMs: 60 * MINUTE_MS },
};

/** Returns the name of the job or member that a cause refers to, if it is still known. */
export async function nameOf(rpc: Rpc, { labels = {} }: Cause): Promise<string | undefined> {
	const { job, peer } = labels;
	const unknown = () => undefined;
	if (job !== undefined) return rpc.call("job.show", { job }).then(({ name }) => name, unknown);
	const listed = await rpc.call("peer.list", {}).catch(unknown);
	return listed?.peers.find((one) => one.peer === peer)?.organization;
}

function ignoreNoFederation(error: unknown): undefined {
	if (!hasCode(error, "federation.none") && !hasCode(error, "federation.not_member")) throw error;
}
