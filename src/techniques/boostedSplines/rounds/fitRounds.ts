/** Both ends of the rounds of one fit: a participant's words, and the fit's next state from the sum of all words. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { CodedRecords } from "#src/data/dataset.ts";
import type { FitSetting, FitSum } from "../fit/contract.ts";
import { advanceFit, planSum, readResult, reportProgress, startFit } from "../fit/fit.ts";
import { FitSite } from "../fit/site.ts";
import { decodeFitState, encodeFitState, type FitState } from "../fit/state.ts";
import type { FinishedFit, RunningFit } from "./jobState.ts";
import { countElements, decodeTotals, encodeValues, MAX_WIDENINGS, widenSum } from "./ringSums.ts";
import { buildSiteRecords } from "./siteData.ts";

/** A state is kept as bytes and decoded, which takes about three times as much. */
const KEPT_STATE_COPIES = 4;

export function buildInitialFit(setting: FitSetting): RunningFit {
	return wrapFit(setting, startFit(setting)) as RunningFit;
}

export class FitRounds {
	readonly #setting: FitSetting;
	readonly #participants: number;
	/** Keeps the bins and scores of the records between rounds. */
	#site: FitSite | undefined;
	#rows = 0;
	/** The latest state of the fit. Both ends of a round need it, and decoding it would cost more than their own work. */
	#latest: { readonly encoded: Uint8Array; readonly fit: FitState } | undefined;

	constructor(setting: FitSetting, participants: number) {
		this.#setting = setting;
		this.#participants = participants;
	}

	/** Estimates the memory that this object keeps between rounds. */
	estimateBytes(rowBytes: number): number {
		return this.#rows * rowBytes + KEPT_STATE_COPIES * (this.#latest?.encoded.length ?? 0);
	}

	/** @param records the same in every call */
	contribute(running: RunningFit, records: CodedRecords): Uint32Array {
		this.#site ??= new FitSite(this.#setting, buildSiteRecords(this.#setting, records));
		this.#rows = records.rows;
		const fit = this.#decodeFit(running.fit);
		return encodeValues(this.#planSum(fit, running), this.#site.computeValues(fit), this.#participants);
	}

	/** @throws AlthingError `training.overflow`, and the fit's refusals, such as `training.too_few_records` */
	apply(running: RunningFit, words: Uint32Array): RunningFit | FinishedFit {
		const fit = this.#decodeFit(running.fit);
		const totals = decodeTotals(this.#planSum(fit, running), words, this.#participants);
		if (totals === undefined) return widenRange(running);

		const advanced = advanceFit(this.#setting, fit, totals);
		const next = wrapFit(this.#setting, advanced);
		if (next.status === "fitted") return next;
		// A restarted node decodes the state, and must get the same bits. Encoding turns -0 into 0, so a state is kept only
		// after a step of the trees, which adds no -0 that arithmetic uses.
		if (fit.stage === "trees" && next.phase === "trees") this.#latest = { encoded: next.fit, fit: advanced };
		// The record that exceeded a range would do so again in the next sum of its phase.
		return { ...next, widenings: next.phase === running.phase ? running.widenings : 0 };
	}

	#decodeFit(encoded: Uint8Array): FitState {
		if (this.#latest === undefined || !equalBytes(this.#latest.encoded, encoded))
			this.#latest = { encoded, fit: decodeFitState(encoded) };
		return this.#latest.fit;
	}

	#planSum(fit: FitState, { widenings }: RunningFit): FitSum {
		return widenSum(planSum(this.#setting, fit)!, widenings);
	}
}

function wrapFit(setting: FitSetting, fit: FitState): RunningFit | FinishedFit {
	const { phase, sumsLeft } = reportProgress(setting, fit);
	if (phase === "done") return { status: "fitted", ...readResult(fit)! };

	const length = countElements(planSum(setting, fit)!.length);
	return { status: "running", phase, length, widenings: 0, sumsLeft, fit: encodeFitState(fit) };
}

/** Returns the state from which the same sum is repeated with a wider range. */
function widenRange(running: RunningFit): RunningFit {
	if (running.widenings < MAX_WIDENINGS) return { ...running, widenings: running.widenings + 1 };
	throw new AlthingError(
		"training.overflow",
		"A participant's sums are much larger than expected from the distribution of all records. Check the label for extreme values, such as codes for missing data, and exclude them with data.where.",
	);
}
