/** What `althing job abort` says about the processes that train for the job. */
import { isMapping } from "#src/yaml/schemaForms.ts";
import type { JsonObject } from "../../api/common.ts";

/** Returns undefined for a job without a trainer. */
export function describeAbortedTrainers({ model }: JsonObject): string | undefined {
	if (!isMapping(model) || model.kind !== "trainer") return undefined;
	if (model.bundle === true)
		return "Each node where the job has ended stops running the code that was sent with the job.";
	return "At each node where the job has ended, the trainer interrupts its training within seconds and waits for another job.";
}
