import { runOn } from "../../machines.ts";
import { currentProcess } from "../../simulator/runtime/system/process.ts";

/** Moves the clock of all machines ahead. Nothing may be waiting, or the wait would seem to have hung. */
export async function leap(durationMs: number): Promise<void> {
	const scheduler = await runOn(import.meta.dirname, async () => currentProcess()!.host.system.scheduler);
	scheduler.leap(durationMs);
}
