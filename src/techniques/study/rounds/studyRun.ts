/**
 * A study in progress. All analyses advance together: a round's vector holds the pending sum of each, one after another,
 * and then zeros. The run is a function of the job and the revealed totals, and keeps nothing about the records.
 */

import { AlthingError } from "#crypto/error.ts";
import type { RowWeights } from "../contract/analysis.ts";
import type { AnalysisAnswer, AnalysisResult, Refusal, StudyAnswer } from "../contract/answer.ts";
import type { Finding } from "../contract/finding.ts";
import type { WithWeights } from "../contract/kind.ts";
import type { Scans } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import { createFinding, createRefusal } from "../findings/shared.ts";
import { isRefusal, withAdvice } from "../findings/table.ts";
import type { Study } from "../job/analyses.ts";
import { isSurvivalModel } from "../siteFits/siteModel.ts";
import { exactRequests } from "./exactSums.ts";
import { type NoisedRequest, noisedRequests } from "./noisedSums.ts";
import type { NoisePlan } from "./noisePlan.ts";
import { type EncodedPart, type Request, type StudyBits, unusableTotals } from "./request.ts";

type AnalysisRequests = Generator<Request | NoisedRequest, WithWeights<AnalysisResult>, Uint32Array>;

type Progress =
	| { readonly stage: "waiting" }
	| {
			readonly stage: "summing";
			readonly requests: AnalysisRequests;
			readonly request: Request | NoisedRequest;
	  }
	| {
			readonly stage: "done";
			readonly result: AnalysisResult | Refusal;
			readonly rowWeights?: RowWeights | undefined;
	  };

export interface Encoding {
	readonly modulusBits: StudyBits;
	/** Absent in an exact study. */
	readonly noise?: NoisePlan;
}

export class StudyRun {
	readonly #study: Study;
	readonly #encoding: Encoding;
	readonly #progress: Progress[];
	#rounds = 0;

	constructor(study: Study, encoding: Encoding) {
		this.#study = study;
		this.#encoding = encoding;
		this.#progress = study.analyses.map(() => ({ stage: "waiting" }));
		this.#startReady();
	}

	/** Names the sums of the next round. */
	get pending(): string[] {
		return this.#pending().map(({ index, request }) => `${index}: ${request.name}`);
	}

	/** The number of words that the next round uses. */
	get usedWords(): number {
		return this.#pending().reduce((sum, { request }) => sum + request.length, 0);
	}

	/** The noisy sums of the next round, for privateSums.ts. */
	get noised(): NoisedRequest[] {
		return this.#pending().flatMap(({ request }) => ("share" in request ? [request] : []));
	}

	/** Returns the scans of each exact sum of the next round, by the index of its analysis. */
	scans(): Map<number, Scans<Float64Array>> {
		return new Map(this.#exact().map(({ index, request }) => [index, request.scans()]));
	}

	/**
	 * Returns this participant's vector of `length` words for the next round of an exact study.
	 * @param own the records in memory, or the results of {@link scans}, one after the other
	 * @throws AlthingError `workers.protocol` if those have the wrong length
	 */
	contribute(own: StudyTable | Float64Array, length: number): EncodedPart {
		const pending = this.#exact();
		const valueCount = pending.reduce((sum, { request }) => sum + request.valueCount, 0);
		if (own instanceof Float64Array && own.length !== valueCount)
			throw new AlthingError("workers.protocol", "a pass computed other sums than the study's round has");
		const words = new Uint32Array(length);
		let start = 0;
		for (const { request, offset } of pending) {
			const part = request.encode(
				own instanceof Float64Array ? own.subarray(start, start + request.valueCount) : own,
			);
			start += request.valueCount;
			words.set(part.words, offset);
		}
		return { words };
	}

	/** Takes a round's totals. They are untrusted, and whatever an analysis throws refuses that analysis only. */
	advance(totals: Uint32Array): void {
		for (const { index, requests, request, offset } of this.#pending())
			this.#step(index, requests, totals.subarray(offset, offset + request.length));
		this.#rounds++;
		this.#startReady();
	}

	/** Undefined until every analysis has a result or is refused. It holds findings, and no sentence. */
	get answer(): StudyAnswer | undefined {
		const results = this.#progress.flatMap((one) => (one.stage === "done" ? [one.result] : []));
		if (results.length < this.#progress.length) return undefined;
		const analyses = results.map((result, index): AnalysisAnswer => {
			const { name } = this.#study.analyses[index]!.spec;
			return name === undefined ? result : { name, ...result };
		});
		return {
			analyses,
			organizations: this.#study.setting.organizations.length,
			rounds: this.#rounds,
		};
	}

	#exact() {
		return this.#pending().flatMap(({ request, ...place }) =>
			"share" in request ? [] : [{ request, ...place }],
		);
	}

	#pending() {
		let end = 0;
		return this.#progress.flatMap((progress, index) => {
			if (progress.stage !== "summing") return [];
			const offset = end;
			end += progress.request.length;
			return [{ ...progress, index, offset }];
		});
	}

	#startReady(): void {
		for (const [index, { weightsFrom }] of this.#study.analyses.entries()) {
			if (this.#progress[index]!.stage !== "waiting") continue;
			const source = weightsFrom === undefined ? undefined : this.#progress[weightsFrom]!;
			if (source !== undefined && source.stage !== "done") continue;
			if (source !== undefined && source.rowWeights === undefined)
				this.#refuse(index, createRefusal("study.no_weights").finding);
			else this.#step(index, this.#requestsOf(index, source?.rowWeights));
		}
	}

	#requestsOf(index: number, weights: RowWeights | undefined): AnalysisRequests {
		const built = this.#study.analyses[index]!;
		const { modulusBits, noise } = this.#encoding;
		return built.mode === "exact"
			? exactRequests(built.analysis, this.#study.setting.organizations.length, weights)
			: noisedRequests(built.analysis, noise!.analyses[index]!, modulusBits);
	}

	#step(index: number, requests: AnalysisRequests, totals?: Uint32Array): void {
		try {
			const step = totals === undefined ? requests.next() : requests.next(totals);
			if (step.done) {
				const { rowWeights, ...result } = step.value;
				this.#progress[index] = { stage: "done", result, rowWeights };
			} else this.#progress[index] = { stage: "summing", requests, request: step.value };
		} catch (error) {
			// The text of any other error may differ between machines, and the answer must not.
			this.#refuse(index, (isRefusal(error) ? error : unusableTotals()).finding);
		}
	}

	#refuse(index: number, finding: Finding): void {
		const { spec, mode } = this.#study.analyses[index]!;
		const otherCauses = [
			createFinding("study.advice/far_values"),
			...(isSurvivalModel(spec) ? [createFinding("study.advice/many_event_times")] : []),
		];
		// A private study clamps its values, and keeps no event times.
		const hasOtherCauses = mode === "exact" && finding.code === "study.overflow";
		const refused = hasOtherCauses ? withAdvice(finding, otherCauses) : finding;
		this.#progress[index] = { stage: "done", result: { kind: spec.kind, refused } };
	}
}
