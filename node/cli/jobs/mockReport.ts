/** The report of a job on mock rows, marked as such in every format and on every part that may be copied out of it. */

import type { Block, Document } from "#src/documents/blocks.ts";
import { htmlOf } from "#src/documents/html.ts";
import type { JobReportFormat } from "#src/jobs/results/reportFormats.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { typeset } from "../../jobs/reporting/typeset.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { readDocument } from "./reportFile.ts";

export const MOCK_NOTICE =
	"MOCK RESULT: computed from random rows that fit the schema. It says nothing about any real record.";

export async function mockReport(
	client: RpcClient,
	job: JobDetail,
	format: JobReportFormat,
): Promise<Buffer> {
	if (format === "csv") {
		const { base64 } = await client.call("job.report", { job: job.id, format });
		return Buffer.from(markedCsv(Buffer.from(base64, "base64").toString()));
	}

	const document = markedDocument(
		readDocument(await client.call("job.report", { job: job.id, format: "json" })),
	);
	return Buffer.from(format === "html" ? htmlOf(document) : (await typeset({ document, format })).bytes);
}

/** Adds a last column `mock`. A quoted cell may hold a line break. */
export function markedCsv(text: string): string {
	return text.replace(
		/((?:"[^"]*"|[^"\r])*)\r\n/g,
		(_, line: string, offset: number) => `${line},${offset === 0 ? "mock" : "true"}\r\n`,
	);
}

function markedDocument(document: Document): Document {
	const marked = (block: Block): Block =>
		"title" in block ? { ...block, title: `MOCK: ${block.title}` } : block;
	const notice: Block = { kind: "paragraph", text: { text: MOCK_NOTICE, tone: "failed" } };
	return {
		...document,
		title: `MOCK: ${document.title}`,
		identifier: `mock-${document.identifier}`,
		sections: document.sections.map(({ title, blocks }) => ({
			title,
			blocks: [notice, ...blocks.map(marked)],
		})),
	};
}
