/** What an organization's own process answers about the digits, computed by the node's engine in its place. */
import type { SplitDataset } from "#src/data/split/partition.ts";
import { parameterLayout } from "#src/learning/model.ts";
import type { Batch, Trainer } from "#src/learning/trainer.ts";
import { checkJobSpec, type ResolvedJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import type { Questioning } from "#src/techniques/training/local/attachedTrainer.ts";
import type { LocalData } from "#src/techniques/training/local/localData.ts";
import type { Ask, TrainerMessage } from "#src/techniques/training/local/trainerMessage.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";

const HASH = "ab".repeat(32);

/** The same job for the same network as organizations' own trainers have it. */
export function withTrainer(job: ResolvedJobSpec): ResolvedJobSpec {
	const { data, model: _, ...rest } = job;
	const layout = parameterLayout(modelOf(job)).map(({ name, shape }) => [name, shape]);
	const description = { ...data.description, features: { heldBy: "trainer" } };
	const model = { kind: "trainer", name: "digits", code: HASH, base: HASH, start: HASH, layout };
	return resolveJobSpec(checkJobSpec({ ...rest, data: { set: data.set, description }, model }));
}

/** Records as their numbers: the training records first. */
export function numbered({ train, heldOut }: SplitDataset): LocalData {
	const part = (rows: number, first: number) => ({
		features: Float32Array.from({ length: rows }, (_, row) => first + row),
		labels: new Float32Array(rows),
		rows,
		columns: ["record"],
		labelNames: [],
	});
	return { train: part(train.rows, 0), heldOut: part(heldOut.rows, train.rows) };
}

/** Answers every question rightly. */
export function answering(trainer: Trainer, { train, heldOut }: SplitDataset): Ask {
	const width = train.columns.length;
	const batchOf = (records: Uint32Array): Batch => {
		const features = new Float32Array(records.length * width);
		const labels = new Float32Array(records.length);
		for (const [place, record] of records.entries()) {
			const [part, row] = record < train.rows ? [train, record] : [heldOut, record - train.rows];
			features.set(part.features.subarray(row * width, (row + 1) * width), place * width);
			labels[place] = part.labels[row]!;
		}
		return { features, labels, rows: records.length };
	};
	return async ({ facts, arrays }: TrainerMessage): Promise<TrainerMessage> => {
		const parameters = arrays.parameters as Float32Array;
		const batch = batchOf(arrays.records as Uint32Array);
		switch (facts.kind) {
			case "clippedSum": {
				const norms = facts.norms as Record<string, number> | undefined;
				const clipping =
					norms === undefined
						? { mode: "flat" as const, norm: facts.norm as number }
						: { mode: "perLayer" as const, norms: Object.values(norms) };
				const { sum, withinNorm } = await trainer.clippedGradientSum(parameters, batch, clipping);
				return { facts: { within: withinNorm }, arrays: { values: Float32Array.from(sum) } };
			}
			case "gradientSum": {
				const { sum } = await trainer.gradientSum(parameters, batch);
				return { facts: {}, arrays: { values: Float32Array.from(sum) } };
			}
			case "evaluate": {
				const { lossSum, correct } = await trainer.evaluate(parameters, batch, facts.bound as number);
				return { facts: { lossSum, correct, evaluated: batch.rows }, arrays: {} };
			}
			default:
				throw new Error(`nobody should ask for ${facts.kind} here`);
		}
	};
}

export function questioning(ask: Ask, more: Partial<Questioning> = {}): Questioning {
	return { ask, isChecked: true, onChecked: () => {}, onFailure: () => {}, ...more };
}
