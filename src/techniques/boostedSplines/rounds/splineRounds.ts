/** Both ends of a job's rounds: a participant's vector, and the next state from the sum of all vectors. */
import { hasCode } from "#crypto/error.ts";
import type { CodedRecords } from "#src/data/dataset.ts";
import type { AppliedSum } from "#src/jobs/sumRounds.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { FitSetting, FitSum } from "../fit/contract.ts";
import { buildFitSetting } from "../job/setting.ts";
import type { ResolvedSplineJob } from "../job/splineJob.ts";
import type { TestSetting } from "../validation/measuring.ts";
import { type Membership, OwnSite } from "../validation/ownSite.ts";
import { deriveRoundMetrics } from "../validation/roundMetrics.ts";
import { buildInitialFit, FitRounds } from "./fitRounds.ts";
import {
	decodeJobState,
	encodeJobState,
	type JobState,
	type JobStateIn,
	type RunningFit,
} from "./jobState.ts";
import { countElements, createWords, cutParts, decodeTotals, encodeValues } from "./ringSums.ts";
import { EMPTY_TALLY, TestRounds } from "./testRounds.ts";

type Fitting = JobStateIn<"fitting">;
type Fold = Fitting["folds"][number];

/** The number of sites with fewer records or persons than the smallest cell. It does not say which. */
const SMALL_SITES: FitSum = { name: "small sites", length: 1, span: "counts" };

/** Returns the global state before the first round. */
export function buildInitialState(spec: ResolvedSplineJob): Uint8Array {
	if (spec.leaveSitesOut)
		return encodeJobState({ phase: "sizes", length: countElements(SMALL_SITES.length) });
	const main = buildInitialFit(buildFitSetting(spec));
	return encodeJobState({ phase: "fitting", length: main.length, main, folds: [] });
}

export class SplineRounds {
	readonly #fitSetting: FitSetting;
	readonly #setting: TestSetting;
	/** The main fit, and then the fold of each site. A fit that has ended frees its memory. */
	readonly #fits = new Map<number, FitRounds>();
	readonly #tests: TestRounds;
	#own: OwnSite | undefined;

	/** @param sites the peer ids of all participants if they are left out in turn, and otherwise none */
	constructor(spec: ResolvedSplineJob, { participants, sites }: Pick<TestSetting, "participants" | "sites">) {
		this.#fitSetting = buildFitSetting(spec);
		const { smallestCell } = this.#fitSetting;
		const { label, person } = spec.data.description;
		this.#setting = { label, hasPersons: person !== undefined, smallestCell, participants, sites };
		this.#tests = new TestRounds(this.#setting);
	}

	/** Estimates the memory that this object keeps between rounds. */
	estimateBytes(rowBytes: number): number {
		const ofFits = [...this.#fits.values()].map((fit) => fit.estimateBytes(rowBytes));
		return sumOf(ofFits) + (this.#own?.estimateBytes() ?? 0);
	}

	/**
	 * Returns this participant's words for the round that starts from a state.
	 * @param records the same in every call
	 */
	contribute(encoded: Uint8Array, records: CodedRecords, membership: Membership): Uint32Array {
		const state = decodeJobState(encoded);
		const { participants, smallestCell, sites } = this.#setting;
		const index = sites.indexOf(membership.peer ?? "");
		if (sites.length > 0 && index < 0) throw new RangeError("This node is not one of the job's sites.");

		switch (state.phase) {
			case "sizes": {
				const units = records.personStarts === undefined ? records.rows : records.personStarts.length - 1;
				return encodeValues(SMALL_SITES, Float64Array.of(Number(units < smallestCell)), participants);
			}
			case "fitting":
				return this.#contributeToFits(state, records, index);
			case "testing":
				this.#own ??= new OwnSite(records, index, membership);
				return this.#tests.contribute(state, this.#own);
			case "done":
				return createWords(state.length);
		}
	}

	/**
	 * Returns the state after a round, which has the same bytes at every participant.
	 * @throws AlthingError `training.overflow`, and the main fit's refusals, such as `training.too_few_records`
	 */
	apply(encoded: Uint8Array, words: Uint32Array): AppliedSum {
		const state = decodeJobState(encoded);
		if (state.phase !== "done") return { state: encodeJobState(this.#advance(state, words)), metrics: {} };

		const metrics = deriveRoundMetrics(JSON.parse(state.answer).test, this.#setting);
		return { state: encoded, metrics: { ...metrics, stoppedEarly: 1 }, finished: true };
	}

	#contributeToFits({ length, main, folds }: Fitting, records: CodedRecords, index: number): Uint32Array {
		const words = createWords(length);
		const take = cutParts(words);
		for (const [at, fit] of [main, ...folds].entries()) {
			if (fit.status !== "running") continue;
			const part = take(fit.length);
			// A site adds only zeros to its own fold.
			if (at === 0 || at - 1 !== index) part.set(this.#openFit(at).contribute(fit, records));
		}
		return words;
	}

	#advance(state: Exclude<JobState, { phase: "done" }>, words: Uint32Array): JobState {
		if (state.phase === "testing") return this.#tests.apply(state, words);
		if (state.phase === "sizes") {
			const main = buildInitialFit(this.#fitSetting);
			const allAreLarge = decodeTotals(SMALL_SITES, words, this.#setting.participants)?.[0] === 0;
			const fold: Fold = allAreLarge ? main : { status: "failed", reason: "small_site" };
			return this.#settleFits(
				main,
				this.#setting.sites.map(() => fold),
			);
		}

		const take = cutParts(words);
		const main =
			state.main.status === "running"
				? this.#openFit(0).apply(state.main, take(state.main.length))
				: state.main;
		const folds = state.folds.map((fold, site) =>
			fold.status === "running" ? this.#advanceFold(site, fold, take(fold.length)) : fold,
		);
		return this.#settleFits(main, folds);
	}

	#advanceFold(site: number, fold: RunningFit, words: Uint32Array): Fold {
		try {
			const next = this.#openFit(site + 1).apply(fold, words);
			return next.status === "running" ? next : { status: "fitted", final: next.final };
		} catch (error) {
			if (hasCode(error, "training.too_few_records")) return { status: "failed", reason: "too_few_records" };
			if (hasCode(error, "training.constant_label")) return { status: "failed", reason: "constant" };
			if (hasCode(error, "training.overflow")) return { status: "failed", reason: "overflow" };
			throw error;
		}
	}

	/** Returns the state of the next round of fitting, or the first of testing once every fit has ended. */
	#settleFits(main: Fitting["main"], folds: Fold[]): JobState {
		let length = 0;
		for (const [at, fit] of [main, ...folds].entries()) {
			if (fit.status === "running") length += fit.length;
			else this.#fits.delete(at);
		}
		if (main.status === "running" || length > 0) return { phase: "fitting", length, main, folds };

		return this.#tests.settle({
			phase: "testing",
			tested: main.tested,
			final: main.final,
			size: main.size,
			folds: folds.filter((fold) => fold.status !== "running"),
			test: EMPTY_TALLY,
			leftOut: EMPTY_TALLY,
		});
	}

	#openFit(at: number): FitRounds {
		return this.#fits.getOrInsertComputed(
			at,
			() => new FitRounds(this.#fitSetting, this.#setting.participants),
		);
	}
}
