/**
 * What the blocks of a streamed dataset share: their organization's cumulative hazard and intercepts. A block's own would
 * bias the imputation, because a file may be sorted by time or by a column.
 */
import { hashFields } from "#crypto/primitives/hash.ts";
import { log } from "#src/statistics/elementary.ts";
import { addTerm, addTerms } from "#src/statistics/exactSummation.ts";
import type { Scans } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Link, Shifts, Streamed } from "./copies.ts";
import { Draws } from "./draws.ts";
import { interceptAt, type Mode, moveToMode, profileOut } from "./ownIntercept.ts";
import type { Survey } from "./survey.ts";

/** The hazard's cells of time each end 0.25 % after their start, and cover 10^-7 to 10^14. */
const [CELLS_PER_LOG, MAX_CELL, LEAST_LOG] = [400, 48 * 400, -16];
/** In log odds. After a smaller step, an intercept's error is below 0.002. */
const MAX_LAST_CHANGE = 0.05;
/** A full step can overshoot where the probabilities are near 0 or 1. */
const [MAX_CHANGE, MAX_PASSES] = [2, 50];

/** One sum of the chain. */
export interface ChainStep {
	readonly name: string;
	readonly at: number;
	readonly length: number;
	/** By copy and model. */
	readonly betas: readonly (readonly Float64Array[])[];
	/** Set once the step has imputed its variable. */
	link?: Link;
}

/** Returns a block's sums of a step, given the intercepts by copy and model. */
type SumsOf = (block: StudyTable, own: Streamed, step: ChainStep, intercepts: number[][]) => Float64Array;

/**
 * Follows the chain over all of an organization's blocks. Its scans last, so a round repeats none of an earlier one.
 * @returns also the sums of the last step, if it has intercepts
 */
export function* scanOrganization(
	survey: Survey,
	steps: readonly ChainStep[],
	sumsOf: SumsOf,
): Scans<{ readonly own: Streamed; readonly sums?: Float64Array | undefined }> {
	const hazardAt = survey.pool.design.time && (yield* scanHazard(survey));
	if (!survey.adjustsForSites) return { own: { hazardAt, shifts: undefined } };

	const own = { hazardAt, shifts: [] as Shifts[][] };
	const latest = new Map<number, Mode[][]>();
	let sums: Float64Array | undefined;
	for (const step of steps) {
		const before = latest.get(step.at);
		const starts = step.betas.map((models, copy) =>
			models.map((beta, model) => (before ? interceptAt(before[copy]![model]!, beta) : 0)),
		);
		const isLogistic = survey.variables[step.at]!.levels !== undefined;
		const found = yield* scanStep(step, starts, isLogistic, (block, at) => sumsOf(block, own, step, at));

		sums = found.sums;
		latest.set(step.at, found.modes);
		if (step.link) own.shifts.push(drawShifts(step.link, found.modes, sums));
	}
	return { own, sums };
}

/** Returns the Nelson-Aalen estimate. */
function* scanHazard({ pool }: Survey): Scans<(time: number) => number> {
	const cellOf = (time: number) =>
		time > 0 ? Math.max(0, Math.min(MAX_CELL, Math.ceil(CELLS_PER_LOG * (log(time) - LEAST_LOG)))) : 0;
	const { sums } = yield {
		lasting: "cumulative hazard",
		sums: 2 * (MAX_CELL + 1),
		add(block, tally) {
			const { time, y } = pool.frameOf(block);
			for (const [row, end] of time.entries()) addTerm(tally.sums, 2 * cellOf(end) + y[row]!, 1);
		},
	};

	const hazards = new Float64Array(MAX_CELL + 1);
	let atRisk = sums.reduce((all, rows) => all + rows, 0);
	for (let cell = 0, hazard = 0; atRisk > 0; cell++) {
		hazard += sums[2 * cell + 1]! / atRisk;
		hazards[cell] = hazard;
		atRisk -= sums[2 * cell]! + sums[2 * cell + 1]!;
	}
	return (time) => hazards[cellOf(time)]!;
}

/** Returns the sums of the profile likelihood. A number takes one pass, and so does a category near its last modes. */
function* scanStep(
	{ name, length, betas }: ChainStep,
	starts: number[][],
	isLogistic: boolean,
	sumsOf: (block: StudyTable, intercepts: number[][]) => Float64Array,
): Scans<{ readonly sums: Float64Array; readonly modes: Mode[][] }> {
	const modelLength = length / betas.flat().length;
	for (let pass = 1, values = starts; pass <= MAX_PASSES; pass++) {
		const tried = values;
		const found = yield {
			lasting: `${name}, pass ${pass}`,
			sums: length,
			add: (block, tally) => addTerms(tally.sums, sumsOf(block, tried)),
		};

		const sums = found.sums.slice();
		const modes = betas.map((models, copy) =>
			models.map((beta, model): Mode => {
				const ofModel = sums.subarray((copy * models.length + model) * modelLength);
				const mode = moveToMode(tried[copy]![model]!, ofModel, beta.length);
				const information = ofModel.slice(1 + beta.length, 1 + 2 * beta.length);
				profileOut(mode, ofModel, beta.length);
				return { ...mode, beta, information };
			}),
		);
		const changes = modes.map((models, copy) => models.map(({ value }, at) => value - tried[copy]![at]!));
		if (!isLogistic || changes.flat().every((one) => Math.abs(one) < MAX_LAST_CHANGE)) return { sums, modes };

		const most = MAX_CHANGE / Math.sqrt(pass);
		values = changes.map((models, copy) =>
			models.map((change, at) => tried[copy]![at]! + Math.max(-most, Math.min(most, change))),
		);
	}
	throw new RangeError("An organization's intercept did not converge.");
}

/** @param sums the organization's own, which no other knows */
function drawShifts(
	{ regressions }: Link,
	modes: readonly (readonly Mode[])[],
	sums: Float64Array,
): Shifts[] {
	const draws = new Draws(hashFields("althing/imputed-intercepts/1", new Uint8Array(sums.buffer)));
	return regressions.map((models, copy) => ({
		fitted: models.map(({ fitted }, model) => interceptAt(modes[copy]![model]!, fitted)),
		drawn: models.map(({ drawn, deviation }, model) => {
			const mode = modes[copy]![model]!;
			return interceptAt(mode, drawn) + (deviation * draws.normal()) / Math.sqrt(mode.precision);
		}),
	}));
}
