/** A worker thread that simulates one experiment at a time. */
import { parentPort } from "node:worker_threads";
import { type Experiment, simulate } from "./simulation.ts";

parentPort!.on("message", (experiment: Experiment) => {
	parentPort!.postMessage(simulate(experiment));
});
