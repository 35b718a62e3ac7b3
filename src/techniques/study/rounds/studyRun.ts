/**
 * A study in progress. All analyses advance together: a round's vector holds the pending sum of each, one after another,
 * and then zeros. The run is a function of the job and the revealed totals, and keeps nothing about the records.
 */
import { AlthingError } from "../../../../crypto/error.ts";
import { type AnswerWarning, warningsField } from "../../../jobs/results/answerWarnings.ts";
import type { RowWeights } from "../contract/analysis.ts";
import type { AnalysisAnswer, AnalysisResult, Refusal, StudyAnswer } from "../contract/answer.ts";
import type { WithWeights } from "../contract/kind.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Study } from "../job/analyses.ts";
import { analysisLabel } from "../job/analysisText.ts";
import { exactRequests } from "./exactSums.ts";
import { noisedRequests } from "./noisedSums.ts";
import type { NoisePlan } from "./noisePlan.ts";
import { type EncodedPart, type Request, type Requests, unusableTotals } from "./request.ts";

type AnalysisRequests = Requests<WithWeights<AnalysisResult>>;

type Progress =
	| { readonly stage: "waiting" }
	| { readonly stage: "summing"; readonly requests: AnalysisRequests; readonly request: Request }
	| {
			readonly stage: "done";
			readonly result: AnalysisResult | Refusal;
			readonly rowWeights?: RowWeights | undefined;
	  };

export class StudyRun {
	readonly #study: Study;
	readonly #noise: NoisePlan | undefined;
	readonly #progress: Progress[];
	#rounds = 0;

	/** @param noise required for a differentially private study */
	constructor(study: Study, noise: NoisePlan | undefined) {
		this.#study = study;
		this.#noise = noise;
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

	/** Returns this participant's vector of `length` words for the next round. */
	contribute(table: StudyTable, length: number): EncodedPart {
		const words = new Uint32Array(length);
		let samplerDistance = 0;
		for (const { request, offset } of this.#pending()) {
			const part = request.encode(table);
			words.set(part.words, offset);
			samplerDistance = Math.max(samplerDistance, part.samplerDistance);
		}
		return { words, samplerDistance };
	}

	/** Takes a round's totals. They are untrusted, and whatever an analysis throws refuses that analysis only. */
	advance(totals: Uint32Array): void {
		for (const { index, requests, request, offset } of this.#pending())
			this.#step(index, requests, totals.subarray(offset, offset + request.length));
		this.#rounds++;
		this.#startReady();
	}

	/** Undefined until every analysis has a result or is refused. */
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
			...warningsField(analyses.flatMap(labeledWarnings)),
		};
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
			if (source !== undefined && source.rowWeights === undefined) this.#refuse(index, noWeights());
			else this.#step(index, this.#requestsOf(index, source?.rowWeights));
		}
	}

	#requestsOf(index: number, weights: RowWeights | undefined): AnalysisRequests {
		const built = this.#study.analyses[index]!;
		return built.mode === "exact"
			? exactRequests(built.analysis, this.#study.setting.organizations.length, weights)
			: noisedRequests(built.analysis, this.#noise!.analyses[index]!);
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
			const isRefusal = error instanceof AlthingError && error.code.startsWith("study.");
			this.#refuse(index, isRefusal ? error : unusableTotals());
		}
	}

	#refuse(index: number, { code, message }: AlthingError): void {
		const { kind } = this.#study.analyses[index]!.spec;
		this.#progress[index] = { stage: "done", result: { kind, refused: { code, reason: message } } };
	}
}

function noWeights(): AlthingError {
	return new AlthingError(
		"study.no_weights",
		"The propensity analysis that its weights come from was refused. Correct that analysis first.",
	);
}

function labeledWarnings(answer: AnalysisAnswer, index: number): AnswerWarning[] {
	const label = analysisLabel(answer, index);
	if ("refused" in answer)
		return [{ code: answer.refused.code, message: `${label} was refused: ${answer.refused.reason}` }];
	return answer.warnings.map(({ code, message }) => ({ code, message: `${label}: ${message}` }));
}
