import { Worker } from "node:worker_threads";
import { afterEach, expect, it, vi } from "vitest";
import { StreamThread } from "#node/data/streaming/streamThread.ts";
import { jobErrorOf } from "#node/jobs/runs/failures.ts";

afterEach(() => void vi.restoreAllMocks());

it("keeps the text of an uncaught error out of a job's reason", async () => {
	const unref = vi.spyOn(Worker.prototype, "unref");
	const thread = new StreamThread();
	const worker = unref.mock.contexts[0] as Worker;
	const bug = new TypeError("cannot read Mrs Smith's glucose");
	worker.emit("error", bug);

	const error = jobErrorOf(await thread.run({ kind: "close" }).catch((cause: unknown) => cause));
	worker.postMessage({ id: 1, task: { task: { kind: "close" }, minTasks: 1 } });
	await thread.close();
	expect(error).toMatchObject({ code: "workers.crashed", cause: bug });
	expect(error.message).not.toContain("Smith");
});
