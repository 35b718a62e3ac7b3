/** Jobs over a table of visits, planned and fed as on a node, and computed in the clear. */
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { techniqueOf } from "#src/catalog/techniques.ts";
import { collectRecords } from "#src/data/collect.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { cohortSource } from "#src/data/derivation/cohortSource.ts";
import { PERSON_WORDS } from "#src/data/persons/personIds.ts";
import type { EffectiveSchema } from "#src/data/schema.ts";
import type { LocalJob } from "#src/jobs/localJob.ts";
import type { Circuit } from "#src/techniques/mpc/circuit.ts";
import { writtenCircuit } from "#src/techniques/mpc/garbled/plan.ts";
import { resultOf, writeStage } from "#src/techniques/mpc/plan.ts";
import type { ResolvedMpcJob } from "#src/techniques/mpc/specification.ts";
import { NOISE } from "#src/techniques/mpc/stageCircuit.ts";
import type { MpcPlan } from "#src/techniques/mpc/stagePlan.ts";
import { type LocalInputs, mpcWorkerTasks } from "#src/techniques/mpc/workerTasks.ts";
import { computeGarbled } from "../garbled/inOneProcess.ts";
import { runInTheClear } from "../inTheClear.ts";
import { programJob } from "../programJobs.ts";

export type Visit = readonly [person: number, a: number, b: number, died: number];
export const WHO = { participants: 2, minimumSurvivors: 2, corruption: 0 };
export const VISITS = {
	set: "t",
	description: { ...programJob("sum", "secret_sharing").data.description, person: "patient" },
};

export function visits(count: number, visit: (index: number) => Visit): Visit[] {
	return Array.from({ length: count }, (_, index) => visit(index));
}

export function planOf(spec: ResolvedMpcJob): MpcPlan {
	return techniqueOf(spec).plan(spec, WHO) as MpcPlan;
}

export function circuitOf(spec: ResolvedMpcJob): Circuit {
	return writeStage(spec, { parties: 2, contributors: 2 }).circuit;
}

function sourceOf(rows: readonly Visit[]): RecordSource {
	const column = (index: number) => Float64Array.from(rows, (row) => row[index]!);
	return {
		name: "t",
		columns: ["a", "b"],
		async *chunks() {
			const persons = Uint32Array.from(rows.flatMap(([person]) => new Array(PERSON_WORDS).fill(person)));
			yield { rows: rows.length, columns: [column(1), column(2)], labels: column(3), persons };
		},
		interrupt: () => {},
		close: async () => {},
	};
}

/** One participant's inputs, with noise shares of zero. */
export async function inputsOf(
	spec: ResolvedMpcJob,
	plan: MpcPlan,
	names: readonly string[],
	rows: readonly Visit[],
): Promise<LocalInputs> {
	const { description } = spec.data;
	const source = description.derivation
		? cohortSource(sourceOf(rows), description as EffectiveSchema)
		: sourceOf(rows);
	const records = { kind: "whole", dataset: await collectRecords(source, description) };
	const job = { spec, plan, description, records } as LocalJob<ResolvedMpcJob, MpcPlan>;
	const { result } = await mpcWorkerTasks.contribute(job, { stage: 0, inputs: names });
	for (const [name, values] of Object.entries(result)) if (name.startsWith(NOISE)) values.fill(0);
	return result;
}

export function inputNames({ instructions }: Circuit): string[] {
	return instructions.flatMap((one) => (one.op === "input" && one.party === 0 ? [one.name] : []));
}

type Answer = Record<string, unknown>;

/** Plans a job once, and returns a function from two participants' rows to its result. */
export function prepared(spec: ResolvedMpcJob) {
	const plan = planOf(spec);
	const circuit = spec.protocol === "garbled_circuits" ? undefined : circuitOf(spec);
	const names = circuit ? inputNames(circuit) : [];
	const integers = (own: LocalInputs) =>
		Object.fromEntries(Object.entries(own).map(([name, values]) => [name, Array.from(values, BigInt)]));
	return async (first: readonly Visit[], second: readonly Visit[] = []): Promise<Answer> => {
		const inputs = [await inputsOf(spec, plan, names, first), await inputsOf(spec, plan, names, second)];
		const outputs = circuit
			? runInTheClear(circuit, { inputs: inputs.map(integers) }).outputs
			: computeGarbled(writtenCircuit(spec, 2), inputs)[0]!;
		const texts = Object.entries(outputs).map(([name, values]) => [name, values.map(String)]);
		return resultOf(spec, plan, ["first", "second"], [encodeCanonical(Object.fromEntries(texts))]) as Answer;
	};
}
