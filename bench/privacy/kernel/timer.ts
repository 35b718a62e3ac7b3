/** A process that runs one step of a workload for each message of kernel.ts. Its arguments are the workload and a folder. */
import { disableTelemetry } from "#src/learning/engine/telemetry.ts";
import { prepareWorkload } from "./workloads.ts";

/** A step's CPU milliseconds, or the end of a run. */
export type Step = IteratorResult<number>;

disableTelemetry();
const startRun = await prepareWorkload(process.argv[2]!, process.argv[3]!);

let run = startRun();
process.on("message", async () => {
	const step = await run.next();
	if (step.done) run = startRun();
	process.send!(step);
});
process.send!({ done: true });
