/** Applies the model of a study's key `predictions` to a participant's records. */
import { AlthingError } from "#crypto/error.ts";
import { type ColumnChunk, delegatingTo, type RecordSource } from "../../data/columns.ts";
import { sideDealer } from "../../data/derivation/cohortSource.ts";
import { readableColumns } from "../../data/derivation/compile.ts";
import { registeredSchemaOf } from "../../data/derivation/effectiveSchema.ts";
import { evaluate } from "../../data/expressions/evaluate.ts";
import { withClusterColumns } from "../../data/features/clusterColumns.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
import { PERSON_WORDS } from "../../data/persons/personIds.ts";
import type { RegisteredSchema } from "../../data/schema.ts";
import { isSameValue } from "../../data/schemaDifferences.ts";
import type { Split } from "../../data/split/split.ts";
import { isSameShape } from "../../jobs/keys/describedRecords.ts";
import { selectValues } from "../../learning/performance/localRows.ts";
import { listModelColumns, type StudyPredictions } from "../../techniques/study/contract/predictions.ts";
import { openFitScorer } from "./fitScorer.ts";
import { NeededColumns } from "./neededColumns.ts";
import { countParameters, refusePackedModel, type StoredModel, unpackModel } from "./packedModel.ts";
import type { Scorer } from "./scorer.ts";
import { openTrainedScorer } from "./trainedScorer.ts";

/** Bounds the memory of a model's encoded inputs. */
const BLOCK_ROWS = 2048;

/**
 * Opens the model, and checks that it is what the job says. It reads no record, and no value of a record makes it fail.
 * @param registered the schema of the job's dataset
 * @throws AlthingError `evaluation.bad_model`
 */
export async function openStudyScorer(
	packed: Uint8Array,
	predictions: StudyPredictions,
	registered: RegisteredSchema,
): Promise<Scorer> {
	const model = await Promise.resolve(packed).then(unpackModel).catch(blameModel);
	// The policy has judged the stated number.
	if (countParameters(model) > (predictions.parameters ?? 0))
		throw refusePackedModel("has more parameters than the job states");

	const scorer = await openModel(model, predictions).catch(blameModel);
	const { bounds: _, ...stated } = { bounds: undefined, ...predictions.outputs };
	const isAsStated =
		isSameValue(scorer.predicts, stated) &&
		!scorer.hasIntervals &&
		isSameShape(registeredSchemaOf(scorer.schema), registered) &&
		listReadColumns(scorer).every((name) => predictions.columns.includes(name));
	if (isAsStated) return scorer;
	await scorer.dispose();
	throw refusePackedModel("does not have the inputs or the outputs that the job states");
}

function blameModel(cause: unknown): never {
	const isOurs = cause instanceof AlthingError && cause.code === "learning.backend_unavailable";
	throw isOurs ? cause : refusePackedModel("cannot be read", cause);
}

async function openModel(model: StoredModel, { outputs, isSecondFit }: StudyPredictions): Promise<Scorer> {
	const horizons = outputs.task === "survival" ? outputs.horizons : undefined;
	if ("fit" in model) return openFitScorer(model.fit, horizons);
	return openTrainedScorer(model.trained, horizons, { fit: isSecondFit ? "tested" : "final", isInJob: true });
}

/** Returns the registered columns of a model's inputs, outcome and cohort. */
export function listReadColumns(scorer: Pick<Scorer, "schema" | "outcomeColumns">): string[] {
	const needed = new NeededColumns(scorer, undefined);
	return needed.listSources(needed.cohort?.columns).map(({ name }) => name);
}

interface Applied {
	readonly scorer: Scorer;
	readonly predictions: StudyPredictions;
	readonly registered: RegisteredSchema;
	/** If it is given, only the test set is read. */
	readonly split: Split | undefined;
}

/**
 * Returns the records under the schema `withClusterColumns(withModelColumns(registered))`. The model's columns are missing in
 * a row that is outside its cohort.
 * @param source opened with `withClusterColumns(registered)`, the model's embeddings, and the codes that the split needs
 */
export function addModelColumns(source: RecordSource, applied: Applied): RecordSource {
	const { scorer, predictions, registered, split } = applied;
	const schema = withClusterColumns(registered);
	const names = readableColumns(schema).map(({ name }) => name);
	const added = listModelColumns(predictions.outputs).map(({ name }) => name);
	const place = columnsOf(registered.features).length;
	const needed = new NeededColumns(scorer, undefined);

	async function scoreBlock(values: ReadonlyMap<string, Float64Array>, block: Uint32Array) {
		const picked = [...values].map(
			([name, codes]) => [name, needed.finish(name, selectValues(codes, block))] as const,
		);
		const { predictions, outcomes, times } = await scorer.score({
			rows: block.length,
			values: new Map(picked),
			numberRow: (row) => row + 1,
			embeddings: source.embeddings,
		});
		return [...predictions, outcomes, ...(times ? [times] : [])];
	}

	/** Without this, a damaged model would fail only if its cohort has a record, and the submitter chooses that cohort. */
	async function requireWorkingModel(): Promise<void> {
		const missing = new Map(names.map((name) => [name, Float64Array.of(Number.NaN)]));
		needed.derive(missing, 1);
		const outputs = await scoreBlock(missing, Uint32Array.of(0)).catch(blameModel);
		if (outputs.length !== added.length) throw refusePackedModel("has the wrong number of outputs");
	}

	async function computeColumns({ rows, columns, labels }: ColumnChunk): Promise<Float64Array[]> {
		const values = new Map(names.map((name, at) => [name, columns[at] ?? labels]));
		needed.derive(values, rows);
		const inCohort = needed.cohort && evaluate(needed.cohort, values, rows);
		const cohort = listRows(rows, (row) => inCohort === undefined || inCohort[row] === 1);

		const computed = added.map(() => new Float64Array(rows).fill(Number.NaN));
		for (let start = 0; start < cohort.length; start += BLOCK_ROWS) {
			const block = cohort.subarray(start, start + BLOCK_ROWS);
			for (const [column, output] of (await scoreBlock(values, block)).entries())
				for (const [at, row] of block.entries())
					if (Number.isFinite(output[at])) computed[column]![row] = output[at]!;
		}
		return computed;
	}

	return {
		...delegatingTo(source),
		columns: source.columns.toSpliced(place, 0, ...added),
		records: undefined,
		async *chunks(parts) {
			await requireWorkingModel();
			const dealSides = split && sideDealer(split, source, schema);
			for await (const whole of source.chunks(parts)) {
				const heldOut = dealSides?.(whole).heldOut;
				const chunk = copyRows(
					whole,
					listRows(whole.rows, (row) => heldOut?.[row] !== 0),
				);
				yield { ...chunk, columns: chunk.columns.toSpliced(place, 0, ...(await computeColumns(chunk))) };
			}
		},
	};
}

function listRows(rows: number, isKept: (row: number) => boolean): Uint32Array {
	return new Uint32Array(rows).map((_, row) => row).filter(isKept);
}

function copyRows({ columns, labels, persons }: ColumnChunk, rows: Uint32Array): ColumnChunk {
	const copyPersons = (words: Uint32Array) =>
		new Uint32Array(rows.length * PERSON_WORDS).map(
			(_, at) => words[rows[Math.floor(at / PERSON_WORDS)]! * PERSON_WORDS + (at % PERSON_WORDS)]!,
		);
	return {
		rows: rows.length,
		columns: columns.map((codes) => selectValues(codes, rows)),
		labels: selectValues(labels, rows),
		...(persons && { persons: copyPersons(persons) }),
	};
}
