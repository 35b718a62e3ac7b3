/** Both ends of a job's rounds: a participant's vector, and the next state from the sum of all vectors. */
import { equalBytes } from "../../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../../crypto/error.ts";
import type { CodedRecords } from "../../../data/dataset.ts";
import type { DatasetSchema } from "../../../data/schema.ts";
import type { AppliedSum } from "../../../jobs/sumRounds.ts";
import type { FitSetting, FitSum } from "../fit/contract.ts";
import { advanceFit, planSum, readResult, reportProgress, startFit } from "../fit/fit.ts";
import { FitSite } from "../fit/site.ts";
import { decodeFitState, encodeFitState, type FitState } from "../fit/state.ts";
import { buildFitSetting } from "../job/setting.ts";
import type { ResolvedSplineJob } from "../job/splineJob.ts";
import { decodeJobState, encodeJobState, type JobState, type TestingState } from "./jobState.ts";
import { countElements, decodeTotals, encodeValues } from "./ringSums.ts";
import { buildSiteRecords, selectTestRecords } from "./siteData.ts";
import { buildTestStep, countTestValues, type TestStep } from "./testStep.ts";

/** The factor by which a repetition widens a sum's range. */
const WIDENING = 16;
const MAX_WIDENINGS = 8;
/** A state is kept as bytes and decoded, which takes about three times as much. */
const KEPT_STATE_COPIES = 4;

/** Returns the global state before the first round. */
export function buildInitialState(spec: ResolvedSplineJob): Uint8Array {
	const setting = buildFitSetting(spec);
	return encodeJobState(wrapFit(spec.data.description, setting, startFit(setting)));
}

export class SplineRounds {
	readonly #schema: DatasetSchema;
	readonly #setting: FitSetting;
	readonly #participants: number;
	/** Keeps the bins and scores of the records between rounds. */
	#site: FitSite | undefined;
	#rows = 0;
	/** The latest state of the fit. Both ends of a round need it, and decoding it would cost more than their own work. */
	#latest: { readonly encoded: Uint8Array; readonly fit: FitState } | undefined;

	constructor(spec: ResolvedSplineJob, participants: number) {
		this.#schema = spec.data.description;
		this.#setting = buildFitSetting(spec);
		this.#participants = participants;
	}

	/** Estimates the memory that this object keeps between rounds. */
	estimateBytes(rowBytes: number): number {
		return this.#rows * rowBytes + KEPT_STATE_COPIES * (this.#latest?.encoded.length ?? 0);
	}

	/**
	 * Returns this participant's words for the round that starts from a state.
	 * @param records the same in every call
	 */
	contribute(encoded: Uint8Array, records: CodedRecords): Uint32Array {
		const state = decodeJobState(encoded);
		if (state.phase === "test") {
			const step = this.#buildTest(state);
			return encodeValues(step.sum, step.computeValues(selectTestRecords(records)), this.#participants);
		}

		this.#site ??= new FitSite(this.#setting, buildSiteRecords(this.#setting, records));
		this.#rows = records.rows;
		const fit = this.#decodeFit(state.fit);
		return encodeValues(this.#planSum(fit, state), this.#site.computeValues(fit), this.#participants);
	}

	/**
	 * Returns the state after a round, which has the same bytes at every participant.
	 * @throws AlthingError `training.overflow`, and the fit's refusals, such as `training.too_few_records`
	 */
	apply(encoded: Uint8Array, words: Uint32Array): AppliedSum {
		const state = decodeJobState(encoded);
		if (state.phase === "test") {
			const step = this.#buildTest(state);
			const totals = decodeTotals(step.sum, words, this.#participants);
			if (totals === undefined) return widenRange(state);
			return { state: encoded, metrics: { ...step.deriveMetrics(totals), stoppedEarly: 1 }, finished: true };
		}

		const fit = this.#decodeFit(state.fit);
		const totals = decodeTotals(this.#planSum(fit, state), words, this.#participants);
		if (totals === undefined) return widenRange(state);
		const advanced = advanceFit(this.#setting, fit, totals);
		const next = wrapFit(this.#schema, this.#setting, advanced);
		// A restarted node decodes the state, and must get the same bits. Encoding turns -0 into 0, so a state is kept only
		// after a step of the trees, which adds no -0 that arithmetic uses.
		if (fit.stage === "trees" && next.phase === "trees") this.#latest = { encoded: next.fit, fit: advanced };
		// The record that exceeded a range would do so again in the next sum of its phase.
		const widenings = next.phase === state.phase ? state.widenings : 0;
		return { state: encodeJobState({ ...next, widenings }), metrics: {} };
	}

	#decodeFit(encoded: Uint8Array): FitState {
		if (this.#latest === undefined || !equalBytes(this.#latest.encoded, encoded))
			this.#latest = { encoded, fit: decodeFitState(encoded) };
		return this.#latest.fit;
	}

	#planSum(fit: FitState, { widenings }: JobState): FitSum {
		const sum = planSum(this.#setting, fit)!;
		const { span } = sum;
		if (span === "counts" || widenings === 0) return sum;
		const factor = computeWidening(widenings);
		return { ...sum, span: typeof span === "number" ? span * factor : span.map((one) => one * factor) };
	}

	#buildTest(state: TestingState): TestStep {
		return buildTestStep(this.#schema, state, computeWidening(state.widenings));
	}
}

function wrapFit(schema: DatasetSchema, setting: FitSetting, fit: FitState): JobState {
	const { phase, sumsLeft } = reportProgress(setting, fit);
	if (phase === "done")
		return {
			phase: "test",
			length: countElements(countTestValues(schema)),
			widenings: 0,
			...readResult(fit)!,
		};

	const length = countElements(planSum(setting, fit)!.length);
	return { phase, length, widenings: 0, sumsLeft, fit: encodeFitState(fit) };
}

function computeWidening(widenings: number): number {
	let factor = 1;
	for (let i = 0; i < widenings; i++) factor *= WIDENING;
	return factor;
}

/** Returns the state from which the same sum is repeated with a wider range. */
function widenRange(state: JobState): AppliedSum {
	if (state.widenings < MAX_WIDENINGS)
		return { state: encodeJobState({ ...state, widenings: state.widenings + 1 }), metrics: {} };
	throw new AlthingError(
		"training.overflow",
		"A participant's sums are much larger than expected from the distribution of all records. Check the label for extreme values, such as codes for missing data, and exclude them with data.where.",
	);
}
