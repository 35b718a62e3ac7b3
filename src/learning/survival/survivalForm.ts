/**
 * The form that all survival models share: proportional hazards (Cox 1972). A model gives each record a score, and its
 * risk of the event by time t is 1 - exp(-H(t) exp(score)), where H is the baseline cumulative hazard.
 */
import { AlthingError } from "#crypto/error.ts";
import { horizonsKey } from "../../data/features/derivationKeys.ts";
import type { SurvivalLabel } from "../../data/survivalLabel.ts";

/** The cumulative hazard of a record with the score 0. It is linear between its points, and starts from 0 at time 0. */
export interface BaselineHazard {
	/** Ascending, from 0 on, in the unit of the time column. The last is the end of the observed follow-up. */
	readonly times: readonly number[];
	/** The cumulative hazard at each of the times. It never decreases. */
	readonly cumulative: readonly number[];
}

export interface SurvivalForm {
	/** The name of the time column. */
	readonly time: string;
	/** The event as users know it, such as `died` or `status=2`. */
	readonly event: string;
	readonly baseline: BaselineHazard;
	/** The horizons that the training asked for, if any. */
	readonly horizons?: readonly number[] | undefined;
}

/** Returns the form of a model that was trained on a survival label. */
export function buildSurvivalForm(label: SurvivalLabel, baseline: BaselineHazard): SurvivalForm {
	return { time: label.column, event: label.event, baseline, horizons: label.horizons };
}

/** Returns the last time for which a baseline is known. */
export function findFollowUpEnd({ times }: BaselineHazard): number {
	return times.at(-1) ?? 0;
}

/** Returns H(time). Beyond the follow-up it stays at its last value. */
export function interpolateHazard({ times, cumulative }: BaselineHazard, time: number): number {
	const next = times.findIndex((known) => known > time);
	if (next < 0) return cumulative.at(-1) ?? 0;

	const [start, reached] = next === 0 ? [0, 0] : [times[next - 1]!, cumulative[next - 1]!];
	return reached + ((cumulative[next]! - reached) * (time - start)) / (times[next]! - start);
}

/** Scores are clamped to this magnitude, so that their exponential is finite in float32. */
export const MAX_SCORE = 60;

/** Returns the risks of the event as a row-major [scores, horizons] matrix. A score that is NaN gives NaN. */
export function predictRisks(
	baseline: BaselineHazard,
	scores: ArrayLike<number>,
	horizons: readonly number[],
): Float64Array {
	const hazards = horizons.map((horizon) => interpolateHazard(baseline, horizon));
	const risks = new Float64Array(scores.length * hazards.length);
	for (let row = 0; row < scores.length; row++) {
		const ratio = Math.exp(Math.max(-MAX_SCORE, Math.min(MAX_SCORE, scores[row]!)));
		for (let i = 0; i < hazards.length; i++)
			risks[row * hazards.length + i] = -Math.expm1(-hazards[i]! * ratio);
	}
	return risks;
}

/**
 * Returns the horizons at which a model predicts: those asked for, or else those of its training that lie within the
 * follow-up, or else three round times. The defaults depend only on the model, because the federation signs their export.
 * @throws AlthingError `model.bad_horizon` if one that was asked for lies beyond the follow-up, or if there is no follow-up
 */
export function chooseHorizons(form: SurvivalForm, asked?: readonly number[]): number[] {
	const end = findFollowUpEnd(form.baseline);
	if (!(end > 0))
		throw new AlthingError(
			"model.bad_horizon",
			"This survival model has no baseline hazard, so it cannot predict risks. If its job is still running, wait until it has completed.",
		);
	if (asked === undefined) {
		const trained = form.horizons?.filter((horizon) => horizon <= end) ?? [];
		return trained.length > 0 ? trained : listRoundTimes(end);
	}

	const parsed = horizonsKey.safeParse(asked);
	if (!parsed.success)
		throw new AlthingError("model.bad_horizon", `The horizons ${parsed.error.issues[0]!.message}.`);
	const beyond = asked.find((horizon) => horizon > end);
	if (beyond === undefined) return [...asked];
	throw new AlthingError(
		"model.bad_horizon",
		`The horizon ${beyond} is beyond the model's follow-up period, which ends at ${form.time} = ${roundDown(end)}. Choose horizons up to that time, in the unit of the column ${form.time}.`,
		{ horizon: beyond, followUp: end },
	);
}

/** Returns a warning if the training asked for horizons that turned out to lie beyond the follow-up. */
export function describeDroppedHorizons({ time, baseline, horizons = [] }: SurvivalForm): string | undefined {
	const end = findFollowUpEnd(baseline);
	const dropped = horizons.filter((horizon) => horizon > end);
	if (dropped.length === 0 || !(end > 0)) return undefined;
	return `The model predicts no risk at ${time} = ${dropped.join(", ")}, because too few records were followed for longer than ${roundDown(end)}.`;
}

/**
 * Names each horizon's output, such as `risk of died by days=365`. The names are part of exported files, whose hashes the
 * federation signs.
 */
export function nameRisks({ time, event }: SurvivalForm, horizons: readonly number[]): string[] {
	return horizons.map((horizon) => `risk of ${event} by ${time}=${horizon}`);
}

/** Describes the outputs at these horizons or the default ones, as a clause for the label line of a model card. */
export function describeRisks(form: SurvivalForm, horizons?: readonly number[]): string {
	const end = findFollowUpEnd(form.baseline);
	if (!(end > 0)) return "the model has no baseline hazard yet";
	return `outputs: ${nameRisks(form, chooseHorizons(form, horizons)).join(", ")}; other horizons can be chosen up to ${roundDown(end)}`;
}

/** The number of default horizons. */
export const ROUND_TIMES = 3;

/** Returns three multiples of a step of 1, 2 or 5 times a power of ten. The step is the largest with which all fit in the follow-up. */
function listRoundTimes(end: number): number[] {
	const [digits, exponent] = (end / ROUND_TIMES).toExponential(12).split("e");
	const step = [5, 2, 1].find((candidate) => candidate <= Number(digits))!;
	return Array.from({ length: ROUND_TIMES }, (_, i) =>
		Math.min(end, Number(`${step * (i + 1)}e${exponent}`)),
	);
}

/** Keeps five significant digits, so that the time in a message is a valid horizon. */
function roundDown(time: number): number {
	const [digits, exponent] = time.toExponential().split("e");
	return Number(`${digits!.slice(0, 6)}e${exponent}`);
}
