/** Makes a job's report in the command's own process, which can change it or use the caller's fonts. */
import type { Document } from "../../../src/documents/blocks.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { jobDocument } from "../../jobs/reporting/jobDocument.ts";
import { learningFigures } from "../../jobs/reporting/learning.ts";
import type { RpcClient } from "../../rpc/client.ts";

export async function fetchDocument(client: RpcClient, job: JobDetail): Promise<Document> {
	const { figures } = await client.call("job.figures", { job: job.id });
	return jobDocument(job, [...learningFigures(job), ...figures]);
}
