/**
 * Runs one analysis in one process, through the encoding, clipping and noise that nodes use. Only the masks are left
 * out. Unlike a node, it rethrows every error of the analysis.
 * Benchmarks use it too, so it does not import vitest.
 */
import { addWide, WIDE_BITS } from "#crypto/masking/wideRing.ts";
import { unseal } from "#src/privacy/kernel/sealing.ts";
import type { FillWords } from "#src/privacy/samplers/randomWords.ts";
import type {
	ExactAnalysis,
	ExactSum,
	NoisedSum,
	PrivateAnalysis,
	RowWeights,
	Steps,
} from "#src/techniques/study/contract/analysis.ts";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import { emptyTally, findingsOf, type Scans } from "#src/techniques/study/contract/scan.ts";
import type { StudyColumn, StudySetting, StudyTable } from "#src/techniques/study/contract/table.ts";
import { writeSentences } from "#src/techniques/study/findings/writeSentences.ts";
import { kindOf } from "#src/techniques/study/job/analyses.ts";
import { withLabeledWarnings } from "#src/techniques/study/job/labeledWarnings.ts";
import { exactRequests } from "#src/techniques/study/rounds/exactSums.ts";
import {
	type AnalysisNoise,
	type NoisedRequest,
	noisedRequests,
} from "#src/techniques/study/rounds/noisedSums.ts";
import { calibrateStudy, planNoise } from "#src/techniques/study/rounds/noisePlan.ts";
import { contributePrivately } from "#src/techniques/study/rounds/privateSums.ts";
import type { Request, StudyBits } from "#src/techniques/study/rounds/request.ts";
import { answerIn, finalState } from "#src/techniques/study/rounds/studyState.ts";
import { studyTable } from "#src/techniques/study/rounds/studyTable.ts";
import { seededWordsForTests } from "../../privacy/seededWordsForTests.ts";

/** A column with one code per row: a number, 0 or 1, or the index of a level. NaN is a missing value. */
export type FilledColumn = StudyColumn & { readonly values: ArrayLike<number> };

export interface Split extends Partial<Pick<StudySetting, "smallestCell">> {
	/** The number of participants. The default is 3. */
	readonly sites?: number;
	/** Returns a row's participant. By default, rows or persons are dealt out in turn. */
	readonly siteOf?: (row: number) => number;
	/** One person id per row. */
	readonly persons?: ArrayLike<number>;
}

/** Splits pooled columns among participants. Values are clamped to their bounds, so that the tables also suit a private analysis. */
export function splitStudy(
	filled: readonly FilledColumn[],
	{ sites = 3, smallestCell = 10, persons, siteOf = (row) => (persons?.[row] ?? row) % sites }: Split = {},
): { readonly setting: StudySetting; readonly tables: StudyTable[] } {
	const columns = filled.map(({ values: _, ...column }) => column as StudyColumn);
	const rowsAt = Array.from({ length: sites }, (): number[] => []);
	for (let row = 0; row < (filled[0]?.values.length ?? 0); row++) rowsAt[siteOf(row)]!.push(row);
	const tables = rowsAt.map((rows, site) => {
		if (persons !== undefined) rows.sort((a, b) => persons[a]! - persons[b]!);
		const codesOf = (name: string) => {
			const { values } = filled.find((column) => column.name === name)!;
			return (row: number) => values[rows[row]!]!;
		};
		const personStarts = persons && startsOf(rows.map((row) => persons[row]!));
		return studyTable({ rows: rows.length, personStarts, codesOf }, columns, site);
	});
	const organizations = tables.map((_, site) => `site-${site}`);
	return {
		setting: {
			columns,
			hasPersons: persons !== undefined,
			organizations,
			smallestCell,
			clampsValues: true,
		},
		tables,
	};
}

function startsOf(sortedIds: readonly number[]): Uint32Array {
	const starts = sortedIds.flatMap((id, row) => (id === sortedIds[row - 1] ? [] : [row]));
	return Uint32Array.from([...starts, sortedIds.length]);
}

interface Observed {
	/** Is called with each sum and its total, as the analysis receives it. */
	readonly onSum?: (name: string, totals: Float64Array) => void;
}

export interface ExactRun extends Observed {
	/** The `rowWeights` in the result of a propensity analysis. */
	readonly weights?: RowWeights | undefined;
	/** Streams the tables, in blocks of this many units. */
	readonly blockUnits?: number | undefined;
}

export function runExact<Result>(
	analysis: ExactAnalysis<Result>,
	tables: readonly StudyTable[],
	options: ExactRun = {},
): Result {
	const errors: unknown[] = [];
	const watched = (sum: ExactSum) => ({
		...sum,
		local: recording((table: StudyTable) => sum.local(table), errors),
	});
	const steps = (weights?: RowWeights) => mapped(analysis.steps(weights), watched, options);
	const { maxSums, maxLength } = analysis;
	const { weights, blockUnits } = options;
	const requests = exactRequests({ maxSums, maxLength, steps }, tables.length, weights);
	return writeSentences(
		run(requests, tables, seededWordsForTests(1), errors, { bits: WIDE_BITS, blockUnits }),
	);
}

export interface PrivateRun extends Observed {
	readonly epsilon: number;
	/** This analysis's share of the study's mu². The default is all of it. */
	readonly budgetShare?: number;
	/** The default is 1e-6. */
	readonly delta?: number;
	readonly seed: number;
}

/** The noise is that of k participants, each of which may subtract its own share. */
export function runPrivate<Result>(
	analysis: PrivateAnalysis<Result>,
	tables: readonly StudyTable[],
	options: PrivateRun,
): Result {
	const errors: unknown[] = [];
	const watched = (sum: NoisedSum) => ({
		...sum,
		local: recording((table: StudyTable) => recording(sum.local(table), errors), errors),
	});
	const steps = (mu: number) => mapped(analysis.steps(mu), watched, options);
	const { shares, maxLength } = analysis;
	const requests = noisedRequests({ shares, maxLength, steps }, noiseOf(analysis, tables, options));
	return writeSentences(run(requests, tables, seededWordsForTests(options.seed), errors));
}

/** Adds the sentences to a certified answer, as the job's view does. */
export function describeAnswer(answer: StudyAnswer): StudyAnswer {
	const analyses = answer.analyses.map((one) => writeSentences(one, kindOf(one).findings));
	return withLabeledWarnings({ ...answer, analyses });
}

/** Returns the answer of a finished run, as clients get it. */
export function certifyAnswer(answer: StudyAnswer): StudyAnswer {
	return describeAnswer(answerIn(finalState(answer))!);
}

const multipliers = new Map<string, number>();

/** Returns the plan that {@link runPrivate} uses, including the `mu` that `foresee` would get. */
export function noiseOf(
	{ shares, maxLength }: Pick<PrivateAnalysis<unknown>, "shares" | "maxLength">,
	tables: readonly StudyTable[],
	{ epsilon, delta = 1e-6, budgetShare = 1 }: Omit<PrivateRun, "seed">,
): AnalysisNoise {
	const key = `${epsilon} ${delta}`;
	if (!multipliers.has(key)) multipliers.set(key, calibrateStudy({ epsilon, delta }));
	const units = Math.max(...tables.map(({ unitStarts }) => unitStarts.length));
	const who = {
		participants: tables.length,
		minimumSurvivors: tables.length,
		corruption: 0,
		largestSize: 2 ** Math.ceil(Math.log2(units)),
	};
	return planNoise(
		[{ shares, maxLength, budgetWeight: 1 }],
		multipliers.get(key)! / Math.sqrt(budgetShare),
		who,
	).analyses[0]!;
}

function run<Result>(
	requests: Generator<Request | NoisedRequest, Result, Uint32Array>,
	tables: readonly StudyTable[],
	random: FillWords,
	errors: readonly unknown[],
	{ bits = 32, blockUnits }: ExactRun & { readonly bits?: StudyBits } = {},
): Result {
	let step = requests.next();
	while (!step.done) {
		const total = new Uint32Array(step.value.length);
		for (const table of tables) {
			const request = step.value;
			const words =
				"share" in request
					? noisedWords(request, table, random)
					: request.encode(blockUnits ? scanBlocks(request.scans(), table, blockUnits) : table, random).words;
			addInRing(total, words, bits);
		}
		if (errors.length > 0) throw errors[0];
		step = requests.next(total);
	}
	return step.value;
}

export function noisedWords(
	request: NoisedRequest,
	own: StudyTable | Float64Array,
	random?: FillWords,
): Uint32Array {
	return unseal(contributePrivately([request], own, request.length, random)).value.vector;
}

export function addInRing(total: Uint32Array, words: Uint32Array, bits: number): void {
	if (bits === WIDE_BITS) addWide(total, words);
	else for (let i = 0; i < total.length; i++) total[i]! += words[i]!;
}

function scanBlocks(scans: Scans<Float64Array>, table: StudyTable, blockUnits: number): Float64Array {
	const blocks: StudyTable[] = [];
	for (let unit = 0; unit + 1 < table.unitStarts.length; unit += blockUnits) {
		const starts = table.unitStarts.subarray(unit, unit + blockUnits + 1);
		const [start, end] = [starts[0]!, starts.at(-1)!];
		blocks.push({
			rows: end - start,
			values: (name) => table.values(name).subarray(start, end),
			codes: (name) => table.codes(name).subarray(start, end),
			outside: (name) => (unit === 0 ? table.outside(name) : 0),
			unitStarts: starts.map((row) => row - start),
			organization: table.organization,
		});
	}
	let step = scans.next();
	while (!step.done) {
		const tally = emptyTally(step.value);
		for (const block of blocks) step.value.add(block, tally);
		step = scans.next(findingsOf(tally));
	}
	return step.value;
}

function* mapped<Sum extends { readonly name: string }, Result>(
	steps: Steps<Sum, Result>,
	watched: (sum: Sum) => Sum,
	{ onSum }: Observed,
): Steps<Sum, Result> {
	let step = steps.next();
	while (!step.done) {
		const totals = yield watched(step.value);
		onSum?.(step.value.name, totals);
		step = steps.next(totals);
	}
	return step.value;
}

function recording<Args extends unknown[], Value>(call: (...args: Args) => Value, errors: unknown[]) {
	return (...args: Args): Value => {
		try {
			return call(...args);
		} catch (error) {
			errors.push(error);
			throw error;
		}
	};
}
