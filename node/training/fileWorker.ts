/**
 * The thread of one training on a file, which reads the file and holds its exact tallies. Each task runs the training
 * until it needs the node or its caller.
 */
import type { Spent, StartedTraining, TrainingStep } from "../api/jobs/trainings.ts";
import type { FileTraining } from "../models/cost/fileTrainings.ts";
import type { RpcClient } from "../rpc/client.ts";
import type { MethodName } from "../rpc/methods/index.ts";
import { describeError, restoreError, type TransferredError } from "../workers/messages.ts";
import { serveTasks } from "../workers/serveTasks.ts";
import { type FileRequest, startOnFile } from "./pipeline.ts";
import { nothingSpent } from "./spending.ts";

export type FileTask =
	| { readonly kind: "start"; readonly request: FileRequest }
	| { readonly kind: "answer"; readonly value: unknown }
	| { readonly kind: "refusal"; readonly error: TransferredError };

type Halt =
	| { readonly kind: "call"; readonly method: MethodName; readonly params: unknown }
	| { readonly kind: "record"; readonly training: FileTraining }
	| { readonly kind: "step"; readonly step: TrainingStep }
	| { readonly kind: "started"; readonly started: StartedTraining }
	| { readonly kind: "failed"; readonly error: TransferredError };

export type FileHalt = Halt & { readonly spent: Spent };

const spent = nothingSpent();
let halted = Promise.withResolvers<Halt>();
let resumed = Promise.withResolvers<unknown>();

/** The training awaits each answer before it halts again. */
function halt(at: Halt): Promise<unknown> {
	resumed = Promise.withResolvers();
	halted.resolve(at);
	return resumed.promise;
}

function start(request: FileRequest): void {
	const call = ((method, params) => halt({ kind: "call", method, params })) as RpcClient["call"];
	const show = async (step: TrainingStep) => (await halt({ kind: "step", step })) === true;
	const record = (training: FileTraining) => halt({ kind: "record", training });
	startOnFile(request, { client: { call }, show, record, spent }).then(
		(started) => halted.resolve({ kind: "started", started }),
		(error: unknown) => halted.resolve({ kind: "failed", error: describeError(error) }),
	);
}

serveTasks<FileTask, FileHalt>(async (task) => {
	halted = Promise.withResolvers();
	if (task.kind === "start") start(task.request);
	else if (task.kind === "answer") resumed.resolve(task.value);
	else resumed.reject(restoreError(task.error));
	return { result: { ...(await halted.promise), spent } };
});
