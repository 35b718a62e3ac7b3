/**
 * The rounds of a job with the federation's key: decisions, beacons, certified results and catch-up. The aggregation
 * target covers the sessions of its sums.
 */
import { isDeepStrictEqual } from "node:util";
import { stepSlot } from "#protocols/training/certified.ts";
import type { RoundResult } from "#protocols/training/index.ts";
import { type TrainingMessage, trainingMessageSchema } from "#protocols/training/messages.ts";
import { drawnBeacon, JobSimulation } from "../../protocols/training/jobSimulation.ts";
import { LedgerWatch } from "../../protocols/training/ledgerWatch.ts";
import type { Run, Target } from "../harness/target.ts";
import { decisionSigner } from "./shared/decisionSigner.ts";
import { networkView } from "./shared/networkView.ts";
import { withFittingVotes } from "./training/run.ts";

const KEY = new Uint8Array(32).fill(6);
const SETTINGS = { members: 5, rounds: 2, roundsPerEpoch: 1 };
const LEADER = new JobSimulation(SETTINGS).coordinator;
const AWAY = (LEADER + 1) % SETTINGS.members;

const aboveSessions = (message: TrainingMessage) =>
	message.kind === "sum" && message.message.kind === "session" ? undefined : message;

const PATIENCE = { awaitsTraining: true, linkBytes: () => new Map() };
/** Longer than a phase. */
const SLOW_TRAINING_MS = 8000;

/**
 * @param isAway whether a member misses the first round, and catches up
 * @param isSlow whether all train for longer than a fixed deadline would wait
 */
function start(cheaters: readonly number[], { isAway = false, isSlow = false } = {}): Run<TrainingMessage> {
	const job = new JobSimulation({
		...SETTINGS,
		configure: (options) => ({ ...options, beaconKey: () => KEY, patience: PATIENCE }),
		taskMs: (_, { kind }) => (isSlow && kind === "contribute" ? SLOW_TRAINING_MS : undefined),
		execute: (index, task) => void ledger.executed(index, task),
	});
	const honest = [...job.peers.keys()].filter((index) => !cheaters.includes(index));
	const ledger: LedgerWatch = new LedgerWatch(job, honest);
	if (isAway) {
		job.simulation.at(1, () => job.crash(AWAY));
		job.simulation.at(5000, () => job.restart(AWAY));
	}
	return {
		simulation: networkView(job.simulation, aboveSessions, (message) => message),
		job,
		members: job.peers,
		keys: job.keys,
		signers: [decisionSigner((message) => stepSlot(job.options[0]!, "round" in message ? message.round : 0))],
		amend: withFittingVotes,
		restart(index) {
			job.crash(index);
			job.restart(index);
		},
		run: () =>
			job.run(300_000, () => {
				ledger.checkHeads();
				return honest.every((index) => job.job(index).done) && (!isAway || job.simulation.nowMs > 6000);
			}),
		outcome(index) {
			const results = job.outputs(index, "round").map(({ content }) => content);
			return {
				state: job.job(index).done ? "done" : "running",
				results: Object.fromEntries(results.map((content) => [`round ${content.round}`, content])),
				blamed: results.flatMap(({ excluded = [] }) => excluded),
			};
		},
		isTrue: (_, { round, outcome, beacon, beaconKey }: RoundResult) =>
			outcome === "released" && isDeepStrictEqual([beaconKey, beacon], [KEY, drawnBeacon(KEY, round)]),
		violations() {
			// One chain of results, whose states are exactly the survivors' sums, and no journal that contradicts itself.
			job.check({ done: false });
			return ledger.violations;
		},
	};
}

const IN_PARTS = "Only for a large state. The stateTransfer target sends it.";

export const target: Target<TrainingMessage> = {
	machines: ["training/job.ts"],
	schemas: [trainingMessageSchema],
	unsent: {
		result: "Only if results differ. It affects no decision, and resultComparison.test.ts sends false ones.",
		state_offer: IN_PARTS,
		state_part_request: IN_PARTS,
		state_part: IN_PARTS,
	},
	anyOrder: true,
	deadlineMs: 3000,
	sampledRuns: 8,
	scenarios: [
		{
			name: "two-rounds",
			coalitions: [[LEADER]],
			guarantees: "result",
			start: (cheaters) => start(cheaters),
		},
		{
			name: "catch-up",
			coalitions: [[AWAY], [AWAY === 0 ? 1 : 0]],
			guarantees: "result",
			start: (cheaters) => start(cheaters, { isAway: true }),
		},
		{
			name: "slow-training",
			coalitions: [[LEADER], [AWAY]],
			guarantees: "result",
			start: (cheaters) => start(cheaters, { isSlow: true }),
		},
	],
};
