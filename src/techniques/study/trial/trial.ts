/** Tries an exact study on this organization's records. README.md says what it finds, and what it cannot. */
import { randomBytes } from "../../../../crypto/primitives/random.ts";
import type { RecordSource } from "../../../data/columns.ts";
import { registeredSchemaOf } from "../../../data/derivation/effectiveSchema.ts";
import type { StudyTable } from "../contract/table.ts";
import { settingOf } from "../job/analyses.ts";
import { blocksOf, type Reading } from "../passes/blocks.ts";
import { findWaiting } from "./attribution.ts";
import { Census, unfinished } from "./census.ts";
import { ListedDates, MarkedColumns } from "./identifying.ts";
import { Leverages } from "./leverage.ts";
import { NearCopies } from "./nearCopies.ts";
import { type Readings, type Slice, settingFor, triedJobs } from "./parts.ts";
import type { TrialOutcome, TrialQuestion } from "./question.ts";
import { RowSets } from "./rowSets.ts";

/** All jobs' values are in memory for one slice at a time: about 160 MB at these limits. */
const SLICE_ROWS = 1024;
const MAX_VALUES = 20_000;
/** A dataset with no more cells than this is read once instead of three times. */
const MAX_KEPT_CELLS = 2 ** 22;

/**
 * @param open opens the records under the registered schema, for one pass
 * @throws AlthingError `study.trial_unfinished` with a clause that says why, or `data.*`
 */
export async function tryStudy(
	question: TrialQuestion,
	open: (signal: AbortSignal) => Promise<RecordSource>,
	reading: Reading,
): Promise<TrialOutcome> {
	const { study } = question;
	const outcome = await tryWhole(question, open, reading);
	const isClear = async (indices: readonly number[]) => {
		const analyses = indices.map((index) => study.analyses[index]!);
		return (
			(await tryWhole({ ...question, study: { ...study, analyses } }, open, reading)).findings.length === 0
		);
	};
	return {
		...outcome,
		flaggedAnalyses: outcome.findings.length > 0 ? await findWaiting(study, isClear) : [],
	};
}

async function tryWhole(
	question: TrialQuestion,
	open: (signal: AbortSignal) => Promise<RecordSource>,
	reading: Reading,
): Promise<Omit<TrialOutcome, "flaggedAnalyses">> {
	const deadlineMs = performance.now() + question.timeoutMs;
	const late = unfinished(`it took more than ${question.timeoutMs / 1000} seconds (jobs.taskSeconds)`);
	const requireTime = () => {
		if (performance.now() > deadlineMs) throw late;
	};
	// The timer ends a reader that yields nothing for a long time, but cannot fire during a computation.
	const timeout = AbortSignal.timeout(question.timeoutMs);
	const signal = reading.signal ? AbortSignal.any([reading.signal, timeout]) : timeout;

	const { jobs, uncompared } = triedJobs(question);
	const parts = jobs.flatMap((job) => job.parts);
	if (parts.reduce((sum, { values }) => sum + values.length, 0) > MAX_VALUES)
		throw unfinished(`the study and the dataset's other exact jobs have more than ${MAX_VALUES} terms`);

	const schema = registeredSchemaOf(question.study.data.description);
	const setting = { ...settingFor(schema), smallestCell: settingOf(question.study).smallestCell };
	const columns = setting.columns.filter(({ name }) => jobs.some(({ needed }) => needed.has(name)));
	const names = columns.map(({ name }) => name);
	const slices = repeatable(async function* () {
		const source = await open(signal);
		try {
			for await (const block of blocksOf(source, { setting, columns, analyses: [] }, 0, {
				...reading,
				signal,
			}))
				yield* slicesOf(block, names);
		} catch (error) {
			throw timeout.aborted ? late : error;
		} finally {
			await source.close();
		}
	});
	const pass = async (add: (slice: Slice, readings: Readings) => void) => {
		for await (const slice of slices()) {
			requireTime();
			add(slice, new Map(jobs.flatMap((job) => [...job.read(slice)])));
		}
	};

	const census = new Census(parts, names, setting);
	await pass((slice, readings) => census.add(slice, readings));

	const rowSets = new RowSets(census, requireTime);
	const copies = new NearCopies(census);
	const leverages = new Leverages(census, requireTime);
	const study = jobs[0]!;
	const checks = [
		new MarkedColumns(study, schema.identifying),
		new ListedDates(study, columns, census),
		rowSets,
		copies,
	];
	await pass((slice, readings) => {
		for (const check of [...checks, leverages]) check.add(slice, readings);
	});
	if (leverages.isNeeded) await pass((slice, readings) => leverages.measure(slice, readings));

	const findings = [...checks.flatMap((check) => check.findings()), ...leverages.findings(copies.named)];
	return {
		findings: [...new Set(findings)],
		hasOrdinaryDifferences: rowSets.hasOrdinaryDifferences,
		uncompared,
	};
}

/** A slice ends with the unit that fills it. */
function* slicesOf(block: StudyTable, names: readonly string[]): Iterable<Slice> {
	const starts = block.unitStarts;
	for (let first = 0, end = 1; end < starts.length; end++) {
		const [start, stop] = [starts[first]!, starts[end]!];
		if (stop - start < SLICE_ROWS && end + 1 < starts.length) continue;
		yield {
			rows: stop - start,
			unitStarts: starts.subarray(first, end + 1).map((row) => row - start),
			unitTags: new Uint32Array(randomBytes(4 * (end - first)).slice().buffer),
			codes: new Map(names.map((name) => [name, block.codes(name).subarray(start, stop)])),
		};
		first = end;
	}
}

/** Returns the same passes, of which the later ones come from memory if the slices are small. */
function repeatable(read: () => AsyncIterable<Slice>): () => AsyncIterable<Slice> {
	let kept: Slice[] | undefined;
	return async function* () {
		if (kept !== undefined) return yield* kept;
		const slices: Slice[] = [];
		let cells = 0;
		for await (const slice of read()) {
			cells += slice.rows * (slice.codes.size + 1);
			if (cells <= MAX_KEPT_CELLS) slices.push(slice);
			yield slice;
		}
		if (cells <= MAX_KEPT_CELLS) kept = slices;
	};
}
