/**
 * `althing map-worker`: the process that a Ray worker keeps for the node's tasks. It runs them one at a time, on the
 * same kind of thread as the node. It holds no identity, budget or noise.
 */
import type { Writable } from "node:stream";
import { closing } from "#src/resources.ts";
import { buildId } from "../../build.ts";
import { describeError } from "../../workers/messages.ts";
import { probeFolder } from "../sources/folders/probe.ts";
import type { MapTask } from "../streaming/streamTasks.ts";
import { StreamThread } from "../streaming/streamThread.ts";
import { framesOf, writeFrame } from "./frames.ts";
import type { Answer, Fault, Request } from "./messages.ts";
import { readClusterKey, Sealer } from "./sealing.ts";

/** Answers tasks until the input ends, which also abandons the task under way. */
export async function serveMapTasks(
	input: AsyncIterable<Uint8Array>,
	output: Writable,
	keyFile: string,
	build = buildId(),
): Promise<void> {
	await using thread = closing(new StreamThread());
	/** Asks to be replaced, so that the next task finds the build that the operator installs. */
	let isStale = false;

	async function run(request: Request): Promise<unknown> {
		if ("task" in request) return thread.run(onThisMachine(request.task));
		for (const { location, settings } of request.probe)
			if (location.kind === "folder") await probeFolder(location, { remote: settings.remote });
		return undefined;
	}

	async function answer(box: Uint8Array): Promise<Uint8Array | Fault> {
		// Read for each task, so that a new key needs no restart.
		const key = await readClusterKey(keyFile).catch(() => undefined);
		if (key === undefined) return "no_key";
		const sealer = new Sealer(key, build);
		const task = sealer.openTask(box);
		if (task === undefined) return "other_key";
		const sealed = (reply?: Answer) => sealer.sealAnswer(task.answerKey, reply);
		isStale = task.build !== build;
		if (isStale) return sealed();
		try {
			return sealed({ result: await run(task.payload as Request) });
		} catch (error) {
			return thread.hasEnded ? "lost" : sealed({ error: describeError(error) });
		}
	}

	const send = (reply: Uint8Array | Fault) =>
		typeof reply === "string" ? writeFrame(output, { fault: reply }) : writeFrame(output, { isStale }, reply);
	// The greeting tells this program from one that cannot serve.
	writeFrame(output, {});
	// Not awaited, so that the end of the input is noticed during a task.
	for await (const { body } of framesOf(input)) answer(body).then(send, () => send("lost"));
}

/** A worker does not have the node's data directory, so temporary copies go to the system's folder. */
function onThisMachine(task: MapTask): MapTask {
	const settings = { ...task.set.settings, copiesFolder: undefined };
	return { ...task, set: { ...task.set, settings } } as MapTask;
}
