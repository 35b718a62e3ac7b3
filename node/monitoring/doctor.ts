/**
 * The health checks of `althing doctor`: clock, disk, training engines, datasets, budgets, federation and
 * peers.
 */

import { type Electorate, quorum } from "../../protocols/decision/index.ts";
import {
	type Charter,
	electorateOf,
	listMembersWithoutRecords,
	listMembersWithRecords,
	protectionOf,
} from "../../protocols/federation/index.ts";
import { checkBackend } from "../../src/learning/trainer.ts";
import { bytesText } from "../api/bytesText.ts";
import { describeNeededSpace, FREE_SPACE_REMEDY } from "../api/diskFull.ts";
import type { KeyStatus } from "../api/federation/thresholdKey.ts";
import type { ScheduleView } from "../api/jobs/schedules.ts";
import type { DoctorReport } from "../api/operations/node.ts";
import type { BudgetTime } from "../budget/budgetClock.ts";
import type { NodeConfig } from "../config/schema.ts";
import { HOW_TO_CONFIRM, UNCONFIRMED } from "../federation/confirmation.ts";
import type { Federation } from "../federation/federation.ts";
import { askTime } from "../federation/memberClocks.ts";
import { countUsuallyNeeded } from "../jobs/admission/sumProtection.ts";
import { keyChecks } from "../threshold/keyCheck.ts";
import { type CheckedDatasets, dataChecks } from "./dataChecks.ts";
import { brokenLinkChecks, candidacyChecks, memberChecks, relayChecks } from "./linkChecks.ts";
import { defaultBudgetChecks, policyChecks } from "./policyCheck.ts";
import { clockChecks } from "./reach/clock.ts";
import { CLOCK_DRIFT_MS, COMFORTABLE_DISK_BYTES, diskOf, MIN_DISK_BYTES } from "./resources.ts";
import { scheduleChecks } from "./scheduleChecks.ts";
import { versionChecks } from "./versionChecks.ts";

type Check = DoctorReport["checks"][number];

const GiB = 1024 ** 3;
/** A budget with less than this fraction left counts as spent, because no useful job fits. */
const SPENT_SHARE = 0.01;

/** The parts of a privacy budget that can cause jobs to be refused. */
interface AccountStanding {
	readonly id: string;
	readonly frozen?: string | undefined;
	readonly epsilonLimit: number;
	readonly epsilonLeft: number;
}

export async function examineNode(node: {
	readonly directory: string;
	/** Present if the disk is full. */
	readonly neededDiskBytes?: number | undefined;
	readonly config: NodeConfig;
	readonly federation: Federation;
	readonly budgetTime: BudgetTime;
	/** Says which of the store's files have been verified. */
	readonly store: Check;
	readonly datasets?: CheckedDatasets | undefined;
	/** Whether the report may name the files of datasets. */
	readonly isForOperator?: boolean;
	readonly schedules?: readonly ScheduleView[];
	readonly accounts?: readonly AccountStanding[];
	/** The status of the federation's key, if this node is a member. */
	readonly key?: KeyStatus | undefined;
	/** The checks of the proxy and the certificates. */
	readonly connections?: readonly Check[];
	readonly cluster?: readonly Check[] | undefined;
	/** The trials of sent code's isolation. */
	readonly isolation?: readonly Check[] | undefined;
	/** The checks of what expires, and of the alerts' routes. */
	readonly warnings?: readonly Check[];
	readonly witnessing?: readonly Check[] | undefined;
}): Promise<DoctorReport> {
	const checks = [
		await disk(node.directory, node.neededDiskBytes),
		clock(),
		...(await membersClocks(node.federation)),
		...budgetClock(node.budgetTime),
		node.store,
		await checkEngine(),
		...(node.datasets === undefined ? [] : await dataChecks(node.datasets, node.isForOperator === true)),
		...(node.cluster ?? []),
		...(node.isolation ?? []),
		...defaultBudgetChecks(node.config.budgets),
		...budgets(node.accounts ?? []),
		...scheduleChecks(node.schedules ?? []),
		...policyChecks(node.config.policy),
		...federation(node.federation),
		...keyChecks(node.key),
		...(node.connections ?? []),
		...(node.witnessing ?? []),
		...(node.warnings ?? []),
	];
	return { healthy: checks.every(({ state }) => state !== "failed"), checks };
}

async function disk(directory: string, neededBytes: number | undefined): Promise<Check> {
	const isFull = neededBytes !== undefined;
	const { state, freeBytes } = await diskOf(directory, isFull);
	const detail = `${bytesText(freeBytes)} free for ${directory}${isFull ? ", but writes fail and jobs are paused" : ""}`;
	if (state === "ok") return { name: "disk", state, detail };
	const levels = `This check fails below ${MIN_DISK_BYTES / GiB} GiB and warns below ${COMFORTABLE_DISK_BYTES / GiB} GiB, to leave room for checkpoints.`;
	return {
		name: "disk",
		state,
		detail,
		remedy: isFull ? describeNeededSpace(neededBytes) : `${levels} ${FREE_SPACE_REMEDY}`,
	};
}

/** The wall and monotonic clocks at startup. If they diverge, the wall clock was set manually. */
const startedMs = { wall: Date.now(), monotonic: performance.now() };

function clock(): Check {
	const drift = Date.now() - startedMs.wall - (performance.now() - startedMs.monotonic);
	const detail = `${new Date().toISOString()}, moved ${Math.round(drift)} ms against the monotonic clock since the start`;
	if (Math.abs(drift) < CLOCK_DRIFT_MS) return { name: "clock", state: "ok", detail };
	return {
		name: "clock",
		state: "warning",
		detail,
		remedy: "synchronize the clock with NTP, because invitation expiry depends on it",
	};
}

async function membersClocks({ chain, network }: Federation): Promise<Check[]> {
	if (chain === undefined || network === undefined) return [];
	return clockChecks([...(await askTime(network, Date.now)).values()].map((aheadMs) => aheadMs / 1000));
}

function budgetClock({ wallMs, trustedMs, hasJumped }: BudgetTime): Check[] {
	if (!hasJumped) return [];
	const days = Math.floor((wallMs - trustedMs) / 86_400_000);
	return [
		{
			name: "budgets' clock",
			state: "warning",
			detail: `the clock is ${days} days ahead of when this node last ran, so budget renewal and schedules are paused`,
			remedy: "if the clock is correct, run `althing budget clock --confirm`",
		},
	];
}

/** Reports only accounts that are frozen or spent. */
function budgets(accounts: readonly AccountStanding[]): Check[] {
	return accounts.flatMap(({ id, frozen, epsilonLimit, epsilonLeft }): Check[] => {
		const name = `budget ${id}`;
		if (frozen !== undefined) {
			const detail = `frozen${frozen === "" ? "" : `: ${frozen}`}. No differentially private job can use it`;
			return [
				{
					name,
					state: "warning",
					detail,
					remedy: `when the cause is resolved, run: althing budget unfreeze ${id}`,
				},
			];
		}
		if (epsilonLeft > SPENT_SHARE * epsilonLimit) return [];
		const detail = `spent: epsilon ${epsilonLeft.toPrecision(2)} of ${epsilonLimit} is left`;
		return [
			{
				name,
				state: "warning",
				detail,
				remedy: "jobs that need this budget are refused; your organization sets its limit",
			},
		];
	});
}

async function checkEngine(): Promise<Check> {
	const name = "engine onnx";
	try {
		return { name, state: "ok", detail: await checkBackend() };
	} catch (error) {
		return { name, state: "failed", detail: (error as Error).message, remedy: "reinstall" };
	}
}

function federation(node: Federation): Check[] {
	const { chain, network, candidacy } = node;
	if (candidacy !== undefined)
		return [...versionChecks(node), ...candidacyChecks(candidacy, network?.status())];
	if (chain === undefined || network === undefined) {
		return [
			...versionChecks(node),
			{
				name: "federation",
				state: "warning",
				detail: chain === undefined ? "none" : `no longer a member of ${chain.head.federation}`,
				remedy: "create one with `althing federation create`, or join with a ticket",
			},
		];
	}
	const status = network.status();
	const electorate = electorateOf(chain.head);
	const q = quorum(electorate);
	const n = electorate.members.length;
	const needed = countUsuallyNeeded(chain.head);
	const bound = `${n} members, f = ${electorate.corruption}, quorum ${q}: up to ${n - q} may be down for its decisions, and a round with default settings needs ${needed}`;
	return [
		decisions(
			`${chain.head.federation}, charter version ${chain.head.version}; ${bound}`,
			electorate,
			chain.head,
		),
		node.unconfirmed === undefined
			? { name: "protection", state: "ok", detail: protectionOf(chain.head) }
			: { name: "protection", state: "warning", detail: UNCONFIRMED, remedy: HOW_TO_CONFIRM },
		...memberChecks(
			electorate,
			needed,
			status.peers,
			(peer) => node.organizations().get(peer) ?? peer,
			listMembersWithoutRecords(chain.head).map(({ peer }) => peer),
		),
		...brokenLinkChecks(node.brokenLinks()),
		...relayChecks(status),
		...versionChecks(node),
		{
			name: "addresses",
			state: status.addresses.length > 0 ? "ok" : "warning",
			detail: status.addresses.join(" ") || "not listening",
		},
		...status.notes.map((note): Check => ({ name: "network", state: "ok", detail: note })),
	];
}

/** Checks whether the federation can make decisions and run jobs. */
function decisions(charter: string, { corruption, members }: Electorate, head: Charter): Check {
	const { rules } = head;
	const name = "federation";
	const n = members.length;
	if (listMembersWithRecords(head).length < rules.minimumCohort) {
		const detail = `${charter}; jobs require ${rules.minimumCohort} members`;
		return { name, state: "warning", detail, remedy: "invite more with `althing federation invite`" };
	}
	if (n - corruption >= quorum({ corruption, members })) return { name, state: "ok", detail: charter };
	return {
		name,
		state: "warning",
		detail: `${charter}; the ${corruption} that may be corrupt could block every decision`,
		remedy: "admit one more member",
	};
}
