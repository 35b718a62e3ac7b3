/** Does what an operator would after killing a node again and again. */
import type { RpcClient } from "../../node/rpc/client.ts";

/** Resumes the jobs that a node has halted after several crashes in a row. Other failed jobs stay failed. */
export async function resumeHalted(client: RpcClient): Promise<void> {
	const { jobs } = await client.call("job.list", {});
	for (const { id, state, reason } of jobs)
		if (state === "failed" && reason?.startsWith("The job was halted"))
			await client.call("job.resume", { job: id });
}
