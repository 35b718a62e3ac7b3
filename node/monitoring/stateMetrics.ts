/**
 * Prometheus metrics derived from a node's state, named per prometheus.io/docs/practices/naming. They are
 * served without authentication, so they must not contain record counts, statistics of the data, personal
 * names or free text.
 */

import type { WitnessingView } from "../api/compliance/auditProofs.ts";
import type { NodeStatus, PeerView } from "../api/operations/node.ts";
import type { NodeResources } from "../api/operations/resources.ts";
import type { AccountUse, BudgetUse } from "./budgetUse.ts";
import type { EntryCounts } from "./entryCounts.ts";

export interface Reading {
	readonly status: NodeStatus;
	readonly resources: NodeResources;
	readonly budgets: BudgetUse;
	readonly peers: readonly PeerView[];
	readonly witnessing: WitnessingView;
	readonly lacksWitnesses: boolean;
	readonly counts: Pick<EntryCounts, "events" | "endedJobs">;
}

/** A metric's value. Undefined means that there is no series. */
type Value = number | boolean | undefined;

interface StateMetric {
	readonly help: string;
	readonly labelNames?: readonly string[];
	readonly samples: (reading: Reading) => Value | [value: Value, ...labels: string[]][];
}

const seconds = (ms: number | undefined) => (ms === undefined ? undefined : ms / 1000);

const single = (help: string, samples: (reading: Reading) => Value): StateMetric => ({ help, samples });

const by = (
	label: string,
	help: string,
	values: (reading: Reading) => Record<string, number>,
): StateMetric => ({
	help,
	labelNames: [label],
	samples: (reading) => Object.entries(values(reading)).map(([name, value]) => [value, name]),
});

const perAccount = (help: string, value: (use: AccountUse) => Value): StateMetric => ({
	help,
	labelNames: ["account", "kind"],
	samples: ({ budgets }) => budgets.listed.map((use) => [value(use), use.account.id, use.account.kind]),
});

/**
 * Defines a metric with one series per charter member. Non-members add no series, and a member that never
 * connected still has one.
 */
const perMember = (help: string, value: (link: PeerView | undefined) => Value): StateMetric => ({
	help,
	labelNames: ["peer", "organization"],
	samples: ({ witnessing, peers }) => {
		const links = new Map(peers.map((link) => [link.peer, link]));
		return witnessing.logs
			.filter(({ member, self }) => member && !self)
			.map(({ peer, organization }) => [value(links.get(peer)), peer, organization]);
	},
});

/** Metrics whose names end in `_total` are counters. The others are gauges. */
export const STATE_METRICS: Readonly<Record<string, StateMetric>> = {
	althing_build_info: by("version", "Always 1, labeled with the running version.", ({ status }) => ({
		[status.version]: 1,
	})),

	althing_budget_limit_epsilon: perAccount(
		"Epsilon limit of the account.",
		({ account }) => account.limits.epsilon,
	),
	althing_budget_limit_delta: perAccount(
		"Delta limit of the account.",
		({ account }) => account.limits.delta,
	),
	althing_budget_spent_epsilon: perAccount("Epsilon spent in the current period.", (use) => use.epsilonSpent),
	althing_budget_remaining_epsilon: perAccount(
		"Epsilon limit minus spent and delegated epsilon.",
		(use) => use.epsilonRemaining,
	),
	althing_budget_used_ratio: perAccount(
		"The fraction of the account's budget that is spent. Epsilon that is reserved for child accounts is left out of that budget.",
		(use) => use.usedRatio,
	),
	althing_budget_expiry_timestamp_seconds: perAccount(
		"Expiry time of the account, if it has one.",
		({ account }) => (account.expiresAt === undefined ? undefined : seconds(Date.parse(account.expiresAt))),
	),
	althing_budget_unlisted_used_ratio: single(
		"Highest used ratio among accounts that have no series of their own.",
		({ budgets }) => budgets.unlistedRatio,
	),
	althing_budget_accounts: by(
		"state",
		"Number of accounts, excluding per-job accounts.",
		({ budgets }) => budgets.counts,
	),
	althing_epsilon_spent: by(
		"dataset",
		"Epsilon spent on a dataset, at its budget's delta.",
		({ budgets }) => budgets.epsilonByDataset,
	),

	althing_jobs_running: single(
		"Jobs on this node that are running or waiting for other members.",
		({ status }) => status.runningJobs,
	),
	althing_jobs_ended_total: by("state", "Jobs that ended on this node.", ({ counts }) => counts.endedJobs),
	althing_worker_threads: single(
		"Maximum number of concurrent worker threads.",
		({ resources }) => resources.workers.threads,
	),
	althing_worker_tasks: by("state", "Worker thread tasks.", ({ resources: { workers } }) => ({
		running: workers.runningTasks,
		waiting: workers.waitingTasks,
	})),

	althing_federation_members: single(
		"Number of members in the charter.",
		({ resources }) => resources.links?.members,
	),
	althing_federation_reachable_members: single(
		"Connected members, including this node.",
		({ resources }) => resources.links?.reachable,
	),
	althing_federation_quorum_members: single(
		"Number of members required for a quorum.",
		({ resources }) => resources.links?.quorum,
	),
	althing_federation_round_members: single(
		"Number of members that a round needs with default settings, plus the reachable members without records. It can exceed the quorum.",
		({ resources }) => resources.links?.neededForRounds,
	),
	althing_peer_connected: perMember("1 if the member is connected.", (link) => link?.connected === true),
	althing_peer_round_trip_seconds: perMember("Round-trip time of the last heartbeat.", (link) =>
		link?.connected ? seconds(link.rttMs) : undefined,
	),

	althing_disk_free_bytes: single(
		"Free space for the data directory.",
		({ resources }) => resources.disk.freeBytes,
	),
	althing_disk_size_bytes: single(
		"Size of the data directory's file system.",
		({ resources }) => resources.disk.sizeBytes,
	),
	althing_clock_offset_seconds: single(
		"How far this clock is ahead of the other members' median.",
		({ resources }) => seconds(resources.clock.aheadMs),
	),
	althing_clock_jumped: single(
		"1 while budget renewal is paused because the clock jumped.",
		({ resources }) => resources.clock.hasJumped,
	),

	althing_audit_entries: single("Number of audit log entries.", ({ witnessing }) => witnessing.size),
	althing_audit_witnessed_entries: single(
		"Entries covered by a checkpoint with enough cosignatures.",
		({ witnessing }) => witnessing.logs.find(({ self }) => self)?.cosignedSize,
	),
	althing_audit_witnesses_overdue: single(
		"1 while the cosignatures of a checkpoint are overdue.",
		({ lacksWitnesses }) => lacksWitnesses,
	),
	althing_audit_alarms: single(
		"Members whose logs have conflicting checkpoints.",
		({ witnessing }) => witnessing.logs.filter(({ alarm, member, self }) => alarm && (member || self)).length,
	),
	althing_audit_events_total: by(
		"type",
		"Audit log events that are relevant to operators.",
		({ counts }) => counts.events,
	),
};
