/** Judges one whole job among two to four members: its chain of results, what was opened, and the members' ledgers. */
import { valueHash } from "#protocols/aggregation/index.ts";
import { stepSlot } from "#protocols/training/certified.ts";
import type { RoundResult, TrainingMessage } from "#protocols/training/index.ts";
import { JobSimulation, type JobSimulationOptions } from "#test/protocols/training/jobSimulation.ts";
import { LedgerWatch } from "#test/protocols/training/ledgerWatch.ts";
import { WatchedJob } from "#test/protocols/training/watchedJob.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";
import { isSame } from "../../harness/changes.ts";
import type { Run } from "../../harness/target.ts";
import { withChangedValues } from "../shared/changedValues.ts";
import { decisionSigner } from "../shared/decisionSigner.ts";

/** Long enough for a coordinator to stall, for its successor's sum to be lost, and for the round after that. */
const BOUND_MS = 45_000;
/** Cheaters that have not ended may still ask for something. */
const AFTERWARDS_MS = 3000;

export const SIZES = { two: 2, three: 3, four: 4 } as const;

export const SUSPICIONS = {
	"aggregation.session_mismatch":
		"A member that gave a sum up and one that unmasked it do start from different results. The node only reports it.",
};

export interface Scene {
	readonly job: JobSimulation;
	readonly ledger: LedgerWatch;
	readonly cheaters: readonly number[];
	/** Registers a listener for the rounds whose sums a cheater has unmasked. */
	onUnmasked(listener: (round: number) => void): void;
}

export interface Setting {
	readonly job: JobSimulationOptions;
	/** Sets up the scenario's crashes, losses and attacks. */
	readonly script?: (scene: Scene) => void;
}

/** A job as the submitting node sets it up. A pair runs no fast rounds, although its members speak them. */
export function smallJob(members: number, more: JobSimulationOptions = {}): JobSimulationOptions {
	return { members, corruption: 1, minimumSurvivors: members, fast: true, ...more };
}

/** The first coordinator, and then the other members. */
export function rolesAmong(members: number): [leader: number, follower: number, ...others: number[]] {
	const { coordinator } = new JobSimulation(smallJob(members));
	const nth = (step: number) => (coordinator + step) % members;
	return [nth(0), nth(1), ...Array.from({ length: members - 2 }, (_, at) => nth(at + 2))];
}

export function runOf(setting: Setting, cheaters: readonly number[]): Run<TrainingMessage> {
	const listeners: ((round: number) => void)[] = [];
	const watched = new WatchedJob(
		{
			readsState: true,
			...setting.job,
			execute(index, task) {
				ledger.executed(index, task);
				if (task.kind === "apply" && cheaters.includes(index)) for (const one of listeners) one(task.round);
				return undefined;
			},
		},
		cheaters,
	);
	const { job } = watched;
	const { simulation } = job;
	const honest = [...job.peers.keys()].filter((index) => !cheaters.includes(index));
	const ledger: LedgerWatch = new LedgerWatch(job, honest);
	setting.script?.({ job, ledger, cheaters, onUnmasked: (listener) => listeners.push(listener) });
	const isDone = (index: number) => simulation.isRunning(job.peer(index)) && job.job(index).done;
	const runUntilDone = (untilMs: number, members: readonly number[]) =>
		job.run(untilMs, () => {
			ledger.checkHeads();
			return members.every(isDone);
		});
	/** What a cheater adds to a vector counts as its input. The fastRounds target checks such sums. */
	let isShifted = false;
	const run: Run<TrainingMessage> = {
		simulation,
		job,
		members: job.peers,
		keys: job.keys,
		signers: [decisionSigner((message) => stepSlot(job.options[0]!, "round" in message ? message.round : 0))],
		amend(changed, original) {
			const { message, blob } = original;
			const isFast = message.kind === "sum" && message.message.kind === "fast";
			if (isFast && !isSame(changed.blob, blob)) isShifted = true;
			return withFittingVotes(changed, original);
		},
		restart(index) {
			job.crash(index);
			job.restart(index);
		},
		run() {
			runUntilDone(BOUND_MS, honest);
			runUntilDone(simulation.nowMs + AFTERWARDS_MS, cheaters);
		},
		outcome(index) {
			const results = [...job.outputs(index, "round"), ...job.outputs(index, "recovered")].map(
				({ content }) => content,
			);
			return {
				state: isDone(index) ? "done" : "running",
				results: Object.fromEntries(results.map((content) => [`round ${content.round}`, content])),
				blamed: results.flatMap(({ excluded = [] }) => excluded),
			};
		},
		isTrue: (_, { round, outcome, metrics }: RoundResult) =>
			outcome === "void" || metrics.loss === 1 / (round + 3),
		violations: () => [...ledger.violations, ...watched.violations, ...(isShifted ? [] : brokenChain(job))],
	};
	if (setting.job.corruption !== 0) return run;

	// With f = 0, a cheater can replace the model and split the others. Only their ledgers are safe from it.
	return {
		...run,
		outcome: () => ({ state: "done", results: {} }),
		violations: () => ledger.violations,
	};
}

/** One chain of results, whose states are exactly the survivors' sums, and no journal that contradicts itself. */
function brokenChain(job: JobSimulation): string[] {
	try {
		job.check({ done: false });
		return [];
	} catch (error) {
		return [`the results are not the chain of the survivors' sums: ${error}`];
	}
}

/** Lets a cheater vote for a value that the sweep changed. */
export function withFittingVotes(
	changed: Envelope<TrainingMessage>,
	{ message: original }: Envelope<TrainingMessage>,
): Envelope<TrainingMessage> {
	const { message } = changed;
	if (message.kind !== "sum" || original.kind !== "sum") return changed;
	const [now, before] = [message.message, original.message];
	if (now.kind !== "decision" || before.kind !== "decision") return changed;
	const votes = withChangedValues(now.message, before.values.map(valueHash), now.values.map(valueHash));
	return { ...changed, message: { ...message, message: { ...now, message: votes } } };
}
