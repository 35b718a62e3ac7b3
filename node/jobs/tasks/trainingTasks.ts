/** The tasks that the node sends to its worker threads, and their results. Both are plain data. */

import { AlthingError } from "#crypto/error.ts";
import type { PieceResult, VectorPiece } from "#protocols/aggregation/index.ts";
import type { Circumstances, OpenJob, ProtocolEstimate } from "#src/catalog/protocolChoice.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import type { LocalJob } from "#src/jobs/localJob.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { Stated, TightQuery } from "#src/privacy/budget/statement.ts";
import type { Noised } from "#src/privacy/kernel/opaque.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import type { ModelChoice, PlannedJob, TrainingRequest } from "#src/techniques/training/job/plannedJob.ts";
import type { ModelAnswer, ModelTask } from "../../models/workerModel.ts";
import type { KeyTasks } from "./keyTasks.ts";
import type { Asked, QueriedData, Question, QuestionAnswer, QuestionCost } from "./queryWork.ts";

export type WorkerTask =
	/** Calibrates a job's noise, which can take seconds. */
	| { readonly kind: "plan"; readonly spec: ResolvedSpecification; readonly participation: Participation }
	/** Chooses a training job, which calibrates its noise several times. */
	| { readonly kind: "planJob"; readonly request: TrainingRequest; readonly choice: ModelChoice }
	/** Estimates the job's cost under each protocol, or picks the fastest. */
	| { readonly kind: "compareProtocols"; readonly job: OpenJob; readonly circumstances: Circumstances }
	| { readonly kind: "quickestProtocol"; readonly job: OpenJob; readonly circumstances: Circumstances }
	/** Runs one of the technique's local tasks by name (src/jobs/technique.ts). */
	| { readonly kind: "site"; readonly job: LocalJob; readonly name: string; readonly task: unknown }
	| { readonly kind: "aggregate"; readonly piece: VectorPiece }
	| { readonly kind: "account"; readonly question: TightQuery }
	/** Runs one of keyTasks.ts with its arguments. */
	| { readonly kind: "keys"; readonly name: keyof KeyTasks; readonly given: readonly unknown[] }
	/** Runs a model on features, which needs a training engine. */
	| {
			readonly kind: "predict";
			readonly form: "predict" | "logits";
			readonly spec: ResolvedJobSpec;
			readonly parameters: Float32Array;
			readonly features: Float32Array;
	  }
	/** Exports, describes or runs a model that is stored as an encoded state. */
	| { readonly kind: "model"; readonly task: ModelTask }
	/** A local query: first its cost, then its answer. */
	| { readonly kind: "costOfQuestion"; readonly data: QueriedData; readonly question: Question }
	| {
			readonly kind: "answerQuestion";
			readonly data: QueriedData;
			readonly question: Question;
			readonly asked: Asked;
	  }
	/** Loads the code of a default private model, and starts on its plan. */
	| { readonly kind: "planAhead"; readonly request: Pick<TrainingRequest, "epsilon" | "delta" | "rounds"> }
	| { readonly kind: "forget"; readonly jobId: string };

export type WorkerResult =
	| { readonly kind: "planned"; readonly plan: unknown }
	| { readonly kind: "plannedJob"; readonly planned: PlannedJob }
	| { readonly kind: "protocols"; readonly estimates: readonly ProtocolEstimate[] }
	| { readonly kind: "protocol"; readonly name: string }
	| { readonly kind: "site"; readonly result: unknown }
	| { readonly kind: "aggregated"; readonly result: PieceResult }
	| { readonly kind: "accounted"; readonly stated: Stated }
	| { readonly kind: "keys"; readonly result: unknown }
	| { readonly kind: "predictions"; readonly outputs: Float32Array }
	| { readonly kind: "model"; readonly answer: ModelAnswer }
	| { readonly kind: "questionCost"; readonly cost: QuestionCost }
	| { readonly kind: "questionAnswer"; readonly answer: Noised<QuestionAnswer> }
	| { readonly kind: "done" };

/**
 * Narrows a worker's result to the expected kind.
 * @throws AlthingError `workers.protocol` for another kind, which is a bug and never a peer's fault
 */
export function answerOf<Kind extends WorkerResult["kind"]>(
	result: WorkerResult,
	kind: Kind,
): Extract<WorkerResult, { kind: Kind }> {
	if (result.kind !== kind)
		throw new AlthingError("workers.protocol", `a worker returned ${result.kind} instead of ${kind}`);
	return result as Extract<WorkerResult, { kind: Kind }>;
}
