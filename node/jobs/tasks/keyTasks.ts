/** The PSI tasks that run on worker threads, by name. */
import { runKeyWork } from "#protocols/psi/many/index.ts";
import { commonOrder, commonPlaces, keyRecords } from "#src/techniques/psi/keyRecords.ts";

const keyTasks = { keyRecords, runKeyWork, commonOrder, commonPlaces } as const;
export type KeyTasks = typeof keyTasks;

export function performOnKeys(name: keyof KeyTasks, given: readonly unknown[]): unknown {
	return (keyTasks[name] as (...all: readonly unknown[]) => unknown)(...given);
}
