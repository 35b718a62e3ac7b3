/** What the node and an app say to each other. An app is a Flower app or a FLARE script. */
import type { Vector } from "#src/privacy/values.ts";
import type { FlowerChoice } from "../job/flowerConfig.ts";
import type { LoggedRound } from "../release/serverState.ts";

/** A message for an app. Only a job with `training.serverStep` has the kind `step`. */
export interface AppRequest extends Pick<FlowerChoice, "runConfig"> {
	readonly kind: "train" | "evaluate" | "step";
	readonly config: FlowerChoice["trainConfig"];
	/** A Flower job's configurations and its weight for FedProx, which a strategy needs before any message is sent. */
	readonly configs?: FlowerChoice;
	readonly proximalWeight?: number;
	/** The app's planned rounds. */
	readonly rounds: number;
	/** The means of earlier rounds, if the job keeps them. */
	readonly log?: readonly LoggedRound[];
	/** The job's `training.serverStep`. */
	readonly serverStep?: { readonly memory: number };
	/** Whether a step is followed by an evaluation of its model. */
	readonly evaluates?: boolean;
	/** With `serverStep`: the mean update that awaits its step, and the memory after the last step. */
	readonly arrays?: { readonly update?: Float32Array; readonly memory?: Float32Array };
}

export interface AppReply {
	/** The number of examples or steps. */
	readonly weight: number;
	/** The means of the job's named metrics that it reported. */
	readonly metrics: ReadonlyMap<string, number>;
	/** Those of `metrics` that a FLARE script computed after it had begun to train. */
	readonly lateMetrics?: readonly string[];
	/** The change in the model, after training. */
	readonly delta?: Vector;
	/** The next model and the server code's memory, after a step. */
	readonly model?: Float32Array;
	readonly memory?: Float32Array;
	/** Whether the server code has ended instead of training again. */
	readonly stops?: boolean;
}
