/**
 * A worker thread of the hierarchy benchmark. It runs cohorts in sequence, each on its own simulated network,
 * until all survivors have their cohort's sum.
 */
import { parentPort, workerData } from "node:worker_threads";
import { verification } from "../../crypto/primitives/identity.ts";
import type { OwnSum } from "../../protocols/aggregation/hierarchy/index.ts";
import type { PeerId } from "../../protocols/contract.ts";
import { HierarchyNetwork, type MemberOnNetwork } from "./hierarchyNetwork.ts";
import { type CohortReport, cohortSumOf, type HierarchySetting, speakerOf } from "./hierarchySetting.ts";
import { SharedComputations } from "./secaggComputations.ts";
import { inputOf } from "./secaggSetting.ts";

const { setting, checkSeconds } = workerData as { setting: HierarchySetting; checkSeconds: number };
const port = parentPort;
if (port === null) throw new Error("this script runs as a worker thread");
const indexOf = new Map(setting.peers.map((peer, index) => [peer, index]));

port.on("message", (cohort: number) => port.postMessage(run(cohort)));

function run(cohort: number): CohortReport {
	const started = performance.now();
	const computedBefore = verification.computed;
	const dealt = setting.cohorts[cohort];
	if (dealt === undefined) throw new Error(`there is no cohort ${cohort}`);
	const { electorate } = dealt;
	const coordinator = speakerOf(dealt);
	const lost = dropouts(electorate.members, coordinator, setting.dropout);
	const computations = new SharedComputations();
	const summed = new Map<PeerId, number>();
	let sum: OwnSum | undefined;
	let failure: Error | undefined;
	const base = usedBytes();
	let peak = 0;
	const network = new HierarchyNetwork({
		// Each cohort has its own network, derived from the same seed.
		seed: setting.seed * 1009 + cohort,
		speed: setting.speed,
		react: (member, output) => {
			if (output.kind === "failed") failure ??= output.error;
			if (output.kind === "skipped") failure ??= new Error(`cohort ${cohort} has no sum: ${output.reason}`);
			if (output.kind === "released") {
				summed.set(member.peer, member.readyMs);
				sum ??= output;
			}
			if (output.kind !== "input_wanted") return;
			if (lost.has(member.peer)) {
				network.lose(member, electorate.members);
				return;
			}
			const values = inputOf(indexOf.get(member.peer) as number, setting);
			network.at(member.readyMs, () =>
				network.step(member, (machine) =>
					"provideInput" in machine ? machine.provideInput(output.iteration, values, network.nowMs) : {},
				),
			);
		},
	});
	for (const peer of electorate.members) {
		const index = indexOf.get(peer);
		if (index === undefined) throw new Error(`${peer} is no member`);
		network.add(peer, cohortSumOf(setting, index, dealt, computations));
	}
	const remaining = electorate.members.length - lost.size;
	let events = 0;
	network.run(() => {
		if (++events % 256 === 0) peak = Math.max(peak, usedBytes());
		if (failure !== undefined) throw failure;
		return summed.size === remaining;
	});
	if (sum === undefined || summed.size !== remaining)
		throw new Error(`cohort ${cohort}: only ${summed.size} of ${remaining} have a sum`);
	const survivors = [...network.members.values()].filter(({ machine }) => machine !== undefined);
	const others = survivors.filter(({ peer }) => peer !== coordinator);
	const own = network.members.get(coordinator) as MemberOnNetwork;
	const mean = (value: (member: MemberOnNetwork) => number) =>
		others.reduce((total, member) => total + value(member), 0) / others.length;
	const asked = [...network.members.values()].reduce((total, { verifications }) => total + verifications, 0);
	const spared =
		sparedSeconds(computations) + checkSeconds * (asked - (verification.computed - computedBefore));
	return {
		cohort,
		members: electorate.members.length,
		virtualMs: Math.max(...summed.values()),
		wallSeconds: (performance.now() - started) / 1000,
		cpuSeconds: mean(({ cpuSeconds }) => cpuSeconds),
		aloneSeconds:
			mean(({ cpuSeconds, sharedSeconds }) => cpuSeconds + sharedSeconds) + spared / network.members.size,
		bytes: mean(({ sentBytes, receivedBytes }) => sentBytes + receivedBytes),
		coordinatorCpuSeconds: own.cpuSeconds,
		coordinatorBytes: own.sentBytes + own.receivedBytes,
		coordinatorPeakMiB: Math.max(0, peak - base) / 2 ** 20,
		faults: survivors.reduce((total, { faults }) => total + faults, 0),
		sum,
		summedMs: [...summed],
	};
}

/** Picks dropouts spread across the cohort, sparing its coordinator. */
function dropouts(members: readonly PeerId[], coordinator: PeerId, share: number): ReadonlySet<PeerId> {
	const count = Math.floor(share * members.length + 1e-9);
	const others = members.filter((peer) => peer !== coordinator);
	return new Set(
		Array.from({ length: count }, (_, i) => others[Math.floor((i * others.length) / count)] as PeerId),
	);
}

/**
 * Returns the total time that the members saved by sharing computations, excluding signature
 * checks.
 */
function sparedSeconds({ asked, costs }: SharedComputations): number {
	let seconds = 0;
	for (const [kind, { computed, seconds: spent, signaturesChecked }] of costs) {
		const each = Math.max(0, spent - signaturesChecked * checkSeconds) / computed;
		seconds += each * ((asked.get(kind) ?? 0) - computed);
	}
	return seconds;
}

/** Returns the heap and buffer memory of this thread. */
function usedBytes(): number {
	const { heapUsed, external } = process.memoryUsage();
	return heapUsed + external;
}
