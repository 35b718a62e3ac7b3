/** Judges one simulated job with fast rounds: its sums against the inputs, and what honest members revealed. */
import { isPacked, type ModulusBits, unpackRing } from "#crypto/masking/ringPacking.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { signStatement } from "#protocols/aggregation/wire/statements.ts";
import { stepSlot } from "#protocols/training/certified.ts";
import type { RoundResult, TrainingJobOptions } from "#protocols/training/index.ts";
import { CorruptDealer } from "#test/protocols/training/corruptDealer.ts";
import {
	contributionOf,
	type JobSimulation,
	type JobSimulationOptions,
} from "#test/protocols/training/jobSimulation.ts";
import { LedgerWatch } from "#test/protocols/training/ledgerWatch.ts";
import { NoiseWatch } from "#test/protocols/training/noiseWatch.ts";
import { WatchedJob } from "#test/protocols/training/watchedJob.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";
import type { Run } from "../../harness/target.ts";
import { decisionSigner } from "../shared/decisionSigner.ts";
import { networkView } from "../shared/networkView.ts";
import { withFittingHashes } from "./forging.ts";
import { unwrap, type Viewed, wrap } from "./messages.ts";

const BOUND_MS = 300_000;
/** Long enough for a leader to stall, and for the next sum to be lost. */
const STALLED_BOUND_MS = 45_000;
/** The length of a slice: five members divide twenty coordinates in steps of eight. */
const SLICE_LENGTH = 8;

export interface Setting {
	/** Whether a cheater can stop the job, or make it lose a sum. */
	readonly mayStall?: boolean;
	readonly job?: JobSimulationOptions;
	readonly options?: Partial<TrainingJobOptions>;
	/** Sets up the scenario's crashes and losses. */
	readonly script?: (job: JobSimulation, cheaters: readonly number[], dealer: CorruptDealer) => void;
	/** Set if the script makes an honest member fail, so that cheaters can deny an honest leader its quorum. */
	readonly hasHonestFailure?: boolean;
	/** Honest members that an honest coordinator's sum may lack; none by default. */
	readonly mayLack?: readonly number[];
}

export function runOf(setting: Setting, cheaters: readonly number[]): Run<Viewed> {
	/** What each member unmasked, by `member round`. */
	const sums = new Map<string, Uint32Array>();
	/** What cheaters added to a masked vector, by `round coordinate`. */
	const shifts = new Map<string, Set<number>>();
	const dealer = new CorruptDealer();
	const watched = new WatchedJob(
		{
			rounds: 2,
			...setting.job,
			configure: (options) => dealer.configure({ ...options, ...setting.options }),
			execute(index, task) {
				ledger.executed(index, task);
				noise.executed(index, task);
				if (task.kind === "apply") sums.set(`${index} ${task.round}`, task.sum.slice());
				return undefined;
			},
		},
		cheaters,
	);
	const { job } = watched;
	const options = job.options[0] as TrainingJobOptions;
	const honest = [...job.peers.keys()].filter((index) => !cheaters.includes(index));
	const ledger: LedgerWatch = new LedgerWatch(job, honest);
	const noise: NoiseWatch = new NoiseWatch(job, honest);
	const keys = job.keys.filter((_, index) => cheaters.includes(index));
	const isDone = (index: number) => job.running.includes(index) && job.job(index).done;
	setting.script?.(job, cheaters, dealer);
	const simulation = networkView(job.simulation, unwrap, wrap);
	// This hook sees a message before the sweep does, and `noteShifts` sees what travels instead.
	let latest: Envelope<Viewed> | undefined;
	simulation.intercept((envelope) => {
		latest = envelope;
		return undefined;
	});
	const noteShifts = (changed: Envelope<Viewed>) => {
		for (const [place, by] of shiftsOf(job, changed, latest ?? changed))
			shifts.set(place, (shifts.get(place) ?? new Set()).add(by));
		return undefined;
	};
	return {
		simulation,
		job,
		members: job.peers,
		keys: job.keys,
		signers: [
			decisionSigner(({ round }) => stepSlot(options, round)),
			(unsigned, key: SigningKey) => signStatement(key, unsigned).signature,
		],
		amend: (changed, original) => ({
			...changed,
			message: withFittingHashes(changed.message, original.message, keys),
		}),
		restart(index) {
			job.crash(index);
			job.restart(index);
		},
		run() {
			// Where inputs are validated, no shift may reach a sum.
			if (options.screening === undefined) simulation.intercept(noteShifts);
			job.run(setting.mayStall ? STALLED_BOUND_MS : BOUND_MS, () => {
				ledger.checkHeads();
				return honest.every(isDone);
			});
			// One chain of results, whose states are the survivors' sums, and no journal that contradicts itself.
			if (shifts.size === 0) job.check({ done: false });
		},
		outcome(index) {
			const results = job.outputs(index, "round").map(({ content }) => content);
			return {
				state: isDone(index) ? "done" : "running",
				results: Object.fromEntries(results.map((content) => [`round ${content.round}`, content])),
				blamed: results.flatMap(({ excluded = [] }) => excluded),
			};
		},
		// Unless cheaters can withhold a sum, a void round must convict somebody. The sweep checks that it is a cheater.
		isTrue(_, { round, outcome, survivors, excluded = [] }: RoundResult, index) {
			if (outcome === "void") return excluded.length > 0 || setting.mayStall === true;
			const inputs = survivors.map((peer) => contributionOf(peer, round));
			const isShifted = survivors.some((peer) => keys.some((key) => key.peer === peer));
			// A member without a sum has fetched the result.
			return (sums.get(`${index} ${round}`) ?? []).every((value: number, at: number) => {
				const expected = inputs.reduce((sum, input) => sum + (input[at] as number), 0);
				const allowed = [0, ...((isShifted && shifts.get(`${round} ${at}`)) || [])];
				return allowed.some((shift) => (expected + shift) % 2 ** options.modulusBits === value);
			});
		},
		violations: () => [
			...watched.violations,
			...ledger.violations,
			...noise.violations,
			...omissions(job, honest, setting.mayLack ?? []),
			...(setting.hasHonestFailure || setting.mayStall ? [] : replacements(job, honest)),
		],
	};
}

/** A cheater chooses its own input, so what it adds to an unvalidated vector counts as part of that input. */
function shiftsOf(
	job: JobSimulation,
	changed: Envelope<Viewed>,
	original: Envelope<Viewed>,
): [string, number][] {
	const { message, to, blob } = original;
	const bits = job.options[0]?.modulusBits as ModulusBits;
	const length = (8 * (blob?.length ?? 0)) / bits;
	if (blob === undefined || changed.blob === undefined || !isPacked(changed.blob, bits, length)) return [];
	const slice =
		message.kind === "slice" ? job.peers.indexOf(to) : message.kind === "summed" ? message.slice : 0;
	const before = unpackRing(blob, bits, length);
	return [...unpackRing(changed.blob, bits, length)].flatMap((value, at) => {
		const by = (value + 2 ** bits - (before[at] as number)) % 2 ** bits;
		return by === 0 ? [] : [[`${message.round} ${slice * SLICE_LENGTH + at}`, by]];
	});
}

/** Only an invalid share can get an honest leader replaced, and only once. */
function replacements(job: JobSimulation, honest: readonly number[]): string[] {
	const witness = honest[0] as number;
	const leaders = job.outputs(witness, "coordinator");
	const replaced = job.outputs(witness, "round").filter(({ content: { round, attempt } }) => {
		const first = leaders.find((one) => one.round === round)?.coordinator;
		return attempt > 0 && honest.some((index) => job.peer(index) === first);
	});
	const hadBadShare = honest.some((index) => job.faultCodes(index).includes("aggregation.bad_share"));
	return replaced
		.slice(hadBadShare ? 1 : 0)
		.map(({ content }) => `the honest leader of round ${content.round} was replaced`);
}

/** Cheaters that do not coordinate cannot push an honest member out of a sum. */
function* omissions(
	job: JobSimulation,
	honest: readonly number[],
	mayLack: readonly number[],
): Iterable<string> {
	for (const { content } of job.outputs(honest[0] as number, "round")) {
		const { round, outcome, coordinator, survivors } = content;
		if (outcome === "void" || !honest.some((index) => job.peer(index) === coordinator)) continue;
		for (const index of honest)
			if (!mayLack.includes(index) && !survivors.includes(job.peer(index)))
				yield `an honest coordinator's sum of round ${round} lacks honest member ${index}`;
	}
}
