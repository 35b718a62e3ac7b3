/** Two models' measures side by side, and the verdict on them. Accuracy has no part in it: with a rare class, it tells nothing. */
import { chooseDecimals, formatFixed, roundedInterval } from "../../statistics/presentation/digits.ts";
import type { Estimated } from "./shares.ts";

export interface Compared {
	readonly model: number;
	readonly other: number;
	/** Positive if the model is the better one, also for a loss. Absent if there are too few records for an interval. */
	readonly gain?: Estimated | undefined;
}

/** The AUC and the log loss, R², or the concordance. A measure is absent where it is undefined. */
export interface ComparedMeasures {
	readonly auc?: Compared | undefined;
	readonly logLoss?: Compared | undefined;
	readonly r2?: Compared | undefined;
	readonly concordance?: Compared | undefined;
}

export const VERDICTS = ["better", "worse", "too_few_records"] as const;
type Verdict = (typeof VERDICTS)[number];

export interface JudgedMeasures {
	readonly measures: ComparedMeasures;
	/** Whether the interval of the gain in AUC, R² or concordance lies above 0, below it, or neither. */
	readonly verdict: Verdict;
	/** The verdict in one sentence. It also says if the log loss clearly tells another story. */
	readonly summary: string;
}

interface Wording {
	/** Completes "This model is better than ...". */
	readonly rival: string;
	/** What there may be too few of, in the plural. */
	readonly counted: string;
	/** Set if the records are not a test set. */
	readonly isWhole?: boolean | undefined;
}

const DECIDING = [
	["auc", "AUC"],
	["concordance", "concordance"],
	["r2", "R²"],
] as const;

export function judged(measures: ComparedMeasures, { rival, counted, isWhole }: Wording): JudgedMeasures {
	const { logLoss } = measures;
	const [deciding, name] = DECIDING.find(([one]) => measures[one] !== undefined) ?? DECIDING[0];
	const gain = measures[deciding]?.gain;
	const [verdict, byLoss] = [verdictOn(gain), verdictOn(logLoss?.gain)];
	const but =
		byLoss === verdict || byLoss === "too_few_records" ? "" : `, but its log loss is clearly ${byLoss}`;

	const tooFew = `There are too few ${isWhole ? "" : "test "}${counted} to tell whether this model is better than ${rival}`;
	if (gain === undefined) return { measures, verdict, summary: `${tooFew}${but}.` };
	const [low, high] = gain.interval;
	if (low === 0 && high === 0)
		return {
			measures,
			verdict,
			summary: `This model has the same ${name} as ${rival} on these ${counted}${but}.`,
		};

	// The same digits as in the table above the sentence.
	const decimals = chooseDecimals([gain.interval]);
	const formatSize = (value: number) => formatFixed(Math.abs(value), decimals);
	const [lower, higher] = roundedInterval(gain.interval).map(formatSize);
	const summary =
		verdict === "too_few_records"
			? `No difference in ${name} was found between this model and ${rival}: the 95% interval is compatible with this model's ${name} being up to ${lower} lower or ${higher} higher`
			: `This model is ${verdict} than ${rival}: its ${name} is ${formatSize(gain.value)} ${low > 0 ? "higher" : "lower"}`;
	return { measures, verdict, summary: `${summary}${but}.` };
}

export function verdictOn(gain: Estimated | undefined): Verdict {
	const [low, high] = gain?.interval ?? [0, 0];
	return low > 0 ? "better" : high < 0 ? "worse" : "too_few_records";
}
