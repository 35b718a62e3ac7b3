/** The schema of a dataset that a trainer holds, if the operator states none. */
import type { JsonObject } from "../common.ts";

/** Returns a schema without a label, or undefined if the path does not name a trainer. */
export function describeHeldRecords(dataset: string, path: string): JsonObject | undefined {
	return path.startsWith("trainer://") ? { name: dataset, features: { heldBy: "trainer" } } : undefined;
}
