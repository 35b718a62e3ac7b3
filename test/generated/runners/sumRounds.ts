/** Runs the rounds of a job that adds one vector from each participant. Nothing is masked or sent. */

import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { wordCount } from "#crypto/masking/wideRing.ts";
import { maximumStateBytes } from "#node/jobs/runs/training/stateSource.ts";
import { settingOf } from "#node/jobs/tasks/roundCosts.ts";
import { techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import { JobCache } from "#src/jobs/jobCache.ts";
import type { LocalJob } from "#src/jobs/localJob.ts";
import type { StreamedPart } from "#src/jobs/passes.ts";
import type { ContributeTask, RoundOutput, SumPlan, SumTasks } from "#src/jobs/sumRounds.ts";
import { withUnit } from "#src/privacy/budget/units.ts";
import { withSlack } from "#src/privacy/kernel/coverage.ts";
import { samplerDistanceOf } from "#src/privacy/kernel/draws.ts";
import { Receipt } from "#src/privacy/kernel/release.ts";
import { unseal } from "#src/privacy/kernel/sealing.ts";
import { addInRing } from "../../src/techniques/study/harness.ts";
import type { Planned } from "./plans.ts";

const BEACON = new Uint8Array(32);

export interface LocalPart {
	readonly job: LocalJob;
	/** Reads a streamed dataset for the round that starts from a state. */
	stream?(state: Uint8Array): Promise<StreamedPart>;
}

export interface RoundStart {
	readonly round: number;
	readonly state: Uint8Array;
}

/** How a participant that sends false values takes part. */
export interface Cheating {
	/** A round of an earlier run, from which all participants continue as after a restart. */
	readonly from?: RoundStart;
	/** Changes a round's sum in place. @param own the cheater's honest words */
	alter(start: RoundStart, sum: Uint32Array, own: Uint32Array): void;
}

interface Participant extends LocalPart {
	readonly tasks: SumTasks;
	readonly cache: JobCache;
	/** What the last contribution left for the next. */
	kept?: Pick<ContributeTask, "history" | "unsent" | "momentum" | "own">;
}

/** Returns the job's answer, if it has one. */
export async function runSumRounds(
	{ spec, who, plan }: Planned,
	parts: readonly LocalPart[],
	cheating?: Cheating,
): Promise<object | undefined> {
	const participants: Participant[] = [];
	for (const part of parts.slice(0, who.participants)) {
		const cache = new JobCache(2 ** 30);
		participants.push({ ...part, cache, tasks: (await techniqueOf(spec).workerTasks(cache)) as SumTasks });
	}

	try {
		return await runRounds({ plan: plan as SumPlan, who }, participants, cheating);
	} finally {
		for (const { cache, job } of participants) await cache.forget(job.jobId);
	}
}

type Rounds = Pick<Planned, "who"> & { readonly plan: SumPlan };

async function runRounds(
	{ plan, who }: Rounds,
	participants: readonly Participant[],
	cheating: Cheating | undefined,
): Promise<object | undefined> {
	const first = participants[0]!;
	const { answerFrom, personalizes, rounds } = traitsOf(first.job.spec);
	let state = plan.initialState(first.job.jobId, BEACON);
	const allowedBytes = maximumStateBytes(state.length, plan);
	const history = [];
	state = cheating?.from?.state ?? state;

	for (let round = cheating?.from?.round ?? 0; round < plan.rounds; round++) {
		const contributions = [];
		for (const participant of participants)
			contributions.push(await contribute(participant, { plan, who }, round, state));

		const usual = { ...plan, length: plan.lengthFrom?.(state) ?? plan.length };
		if (usual.length > plan.length) throw new Error("A vector is longer than the plan allows");
		const ring = (round === plan.rounds - 1 && plan.evaluationRing) || usual;
		const added = add(contributions, ring);
		cheating?.alter({ round, state }, added.sum, contributions.at(-1)!.vector);
		const { result } = await first.tasks.apply(first.job, { round, state, ...added });
		state = result.state;
		if (state.length > allowedBytes) throw new Error("A state is too large for another node to fetch");
		// The metrics are part of the round's signed result.
		encodeCanonical(result.metrics);
		history.push({ round, evaluationLoss: result.metrics.loss });
		if (result.finished) break;
	}

	if (personalizes) await first.tasks.personalize!(first.job, { ...first.kept, rounds, state });
	return plan.answer?.(state) ?? answerFrom?.(history);
}

async function contribute(
	participant: Participant,
	{ plan, who }: Rounds,
	round: number,
	state: Uint8Array,
): Promise<RoundOutput> {
	const { job, tasks, kept } = participant;
	const streamed = await participant.stream?.(state);
	const { result } = await tasks.contribute(job, { ...kept, ...(streamed && { streamed }), round, state });
	const { output: prepared, level = 0, participations = [], ...left } = result;
	participant.kept = { ...kept, ...left };

	const { sums, rounds, promise } = traitsOf(job.spec);
	const isWeighed = sums === "buffered" && round < rounds;
	const output = isWeighed ? (await tasks.weigh!(job, { prepared, staleness: 0, state })).result : prepared;

	const { draws } = unseal(output);
	const newCycles = participations.length;
	const costs = withUnit(
		plan.charges({ round, level, samplerDistance: samplerDistanceOf(draws), newCycles }),
		promise,
	);
	const setting = settingOf({ spec: job.spec as never, participation: who }, newCycles);
	// The kernel would raise a charge that allows for too little slack, and the job would cost more than it states.
	if (withSlack(costs, draws, setting).some((cost, i) => cost !== costs[i]))
		throw new Error("A charge allows for less slack than its noise needs");
	try {
		return new Receipt(costs).release(output, setting);
	} catch (cause) {
		// Without its type, so that it does not count as a clean failure.
		throw new Error("A charge does not cover its noise", { cause });
	}
}

function add(
	contributions: readonly RoundOutput[],
	{ length, modulusBits }: Pick<SumPlan, "length" | "modulusBits">,
) {
	const sum = new Uint32Array(wordCount(length, modulusBits));
	for (const { vector } of contributions) {
		if (vector.length !== sum.length) throw new Error(`A vector has ${vector.length} of ${sum.length} words`);
		addInRing(sum, vector, modulusBits);
	}

	const parts = contributions.flatMap(({ publicPart }) => publicPart ?? []);
	return {
		sum: sum.map((word) => word % 2 ** modulusBits),
		survivors: contributions.length,
		shown: parts.length === 0 ? undefined : { parts, beacon: BEACON },
	};
}
