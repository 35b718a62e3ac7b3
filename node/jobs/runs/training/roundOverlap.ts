/**
 * Lets a round proceed while the one before it is being recorded.
 *
 * The next charge waits only until that round is settled and its epsilon is read. It must see the round's refunds, and the
 * reported epsilon must not include it. The records are written once the next input has left, while the node waits for its
 * peers.
 */

import type { Overlap } from "#node/machineDriver.ts";
import type { TrainingOutput, TrainingTask } from "#protocols/training/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";

/** Tasks that use neither the ledger nor this node's private state. */
const INDEPENDENT: readonly TrainingTask["kind"][] = ["aggregate", "apply", "beacon"];
/** Outputs that may pass a round that is being recorded. A round may not: recovery completes the records of the last one only. */
const QUEUED: readonly TrainingOutput["kind"][] = ["stage", "coordinator", "obsolete", "spent"];

export function roundOverlap(spec: ResolvedSpecification): Overlap<TrainingTask, TrainingOutput> {
	// Training from a private state first settles that state on disk.
	const isStateless = traitsOf(spec).siteState === "none";
	return {
		taskAwaitsOutputs: ({ kind }) => (kind === "contribute" ? !isStateless : !INDEPENDENT.includes(kind)),
		outputAwaitsOutputs: ({ kind }) => !QUEUED.includes(kind),
		// A large state is read from the blob that this step writes.
		startsEarly: (task) => task.kind === "contribute" && isStateless && task.state instanceof Uint8Array,
	};
}
