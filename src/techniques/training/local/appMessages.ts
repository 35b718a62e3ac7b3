/** What the node and an app say to each other. An app is a Flower app or a FLARE script. */
import type { Vector } from "../../../privacy/values.ts";
import type { FlowerChoice } from "../job/flowerConfig.ts";

/** A train or evaluate message for an app. */
export interface AppRequest extends Pick<FlowerChoice, "runConfig"> {
	readonly kind: "train" | "evaluate";
	readonly config: FlowerChoice["trainConfig"];
	/** The job's planned rounds. */
	readonly rounds: number;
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
}
