/**
 * The thread of one training on a file, which reads the file and holds its exact tallies. Each task runs the training
 * until it needs the node or its caller.
 */
import type { Spent, TrainingStep } from "../api/jobs/trainings.ts";
import type { RpcClient } from "../rpc/client.ts";
import type { MethodName } from "../rpc/methods/index.ts";
import { describeError, restoreError, type TransferredError } from "../workers/messages.ts";
import { serveTasks } from "../workers/serveTasks.ts";
import { type Outcome, startTraining } from "./pipeline.ts";
import type { FileRequest, NodeSteps } from "./run.ts";
import { nothingSpent } from "./spending.ts";

export type FileTask =
	| { readonly kind: "start"; readonly request: FileRequest }
	| { readonly kind: "answer"; readonly value: unknown }
	| { readonly kind: "refusal"; readonly error: TransferredError };

type Halt =
	| { readonly kind: "call"; readonly method: MethodName; readonly params: unknown }
	| { readonly kind: "node"; readonly name: keyof NodeSteps; readonly inputs: unknown[] }
	| { readonly kind: "step"; readonly step: TrainingStep }
	| { readonly kind: "ended"; readonly outcome: Outcome }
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
	const node = new Proxy({} as NodeSteps, {
		get:
			(_, name: keyof NodeSteps) =>
			(...inputs: unknown[]) =>
				halt({ kind: "node", name, inputs }),
	});
	startTraining(request, { client: { call }, node, show, spent }).then(
		(outcome) => halted.resolve({ kind: "ended", outcome }),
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
