/** Generates compliance reports from the node's own log, one at a time, each on its own worker thread. */

import { totalmem } from "node:os";
import type { z } from "zod";
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { AssessmentRequest, LogIntegrity } from "#src/compliance/assessment.ts";
import { FILE_TYPES } from "#src/compliance/reporting/formats.ts";
import type { ReportOrder } from "#src/compliance/reporting/reportReader.ts";
import { actorOf, type CallContext } from "../../api/call.ts";
import type { fileChoice, ReportService, reportFile } from "../../api/compliance/reports.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import { NO_TIME_LIMIT_MS } from "../../api/untimedMethods.ts";
import { SOFTWARE } from "../../version.ts";
import { createWorkerPool } from "../../workers/workerPool.ts";
import { completedDescent, type DescentStore } from "../registers/descent.ts";
import type { RenderedReport, ReportTask } from "./reportWorker.ts";

/** In base64, it stays below the longest string that Node.js can hold. */
const MAX_REPORT_MIB = 256;
/** Enough for a PDF of ten years of a daily job. A larger machine gives half of its memory. */
const LEAST_THREAD_MEMORY_MIB = 2048;
const MiB = 2 ** 20;

export class Reports implements ReportService {
	readonly #store: DescentStore;
	readonly #inTurn = oneAtATime();

	constructor(store: DescentStore) {
		this.#store = store;
	}

	/**
	 * Generates a report, and logs the digests of its file and its results before returning it.
	 * @param request its scope must use full IDs
	 * @throws AlthingError `compliance.entries_not_found`, `compliance.empty_period`,
	 *   `compliance.report_too_large`
	 */
	async make(
		request: AssessmentRequest & z.infer<typeof fileChoice>,
		{ caller, signal }: CallContext,
	): Promise<z.infer<typeof reportFile>> {
		const { audit } = this.#store;
		if (request.logSize === undefined) await completedDescent(this.#store);
		const {
			scope,
			format,
			table = format === "csv" ? "controls" : undefined,
			logSize = audit.size,
		} = request;
		if (logSize > audit.size)
			throw new AlthingError(
				"compliance.entries_not_found",
				`The log has ${audit.size} entries, not ${logSize}.`,
			);
		const laws = [...new Set(request.laws)];
		const order: ReportOrder = { software: SOFTWARE, laws, scope, format, table };
		const { bytes, resultsSha256 } = await this.#inTurn(() =>
			this.#inThread(order, logSize, request.integrity, signal),
		);
		if (bytes.length > MAX_REPORT_MIB * MiB) throw tooLarge(`is larger than ${MAX_REPORT_MIB} MiB`);
		const hash = toHex(sha256(bytes));
		await audit.append({
			type: "report.made",
			actor: actorOf(caller),
			facts: { laws, format, logSize, sha256: hash, resultsSha256 },
		});
		const { ending, mediaType } = FILE_TYPES[format];
		const name = `${[...laws, table ?? "report", logSize].join("-")}.${ending}`;
		return { name, mediaType, logSize, sha256: hash, base64: Buffer.from(bytes).toString("base64") };
	}

	async #inThread(
		order: ReportOrder,
		logSize: number,
		integrity: LogIntegrity,
		signal: AbortSignal,
	): Promise<RenderedReport> {
		const machineBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity);
		const maximumMemoryMiB = Math.max(LEAST_THREAD_MEMORY_MIB, Math.floor(machineBytes / 2 / MiB));
		await using pool = createWorkerPool<ReportTask, RenderedReport>({
			script: new URL("./reportWorker.ts", import.meta.url),
			threads: 1,
			maximumMemoryMiB,
			workerData: order,
		});
		try {
			for await (const leaves of this.#store.audit.leaves(0, logSize)) await pool.run({ leaves }, { signal });
			return await pool.run({ integrity }, { signal, timeoutMs: NO_TIME_LIMIT_MS });
		} catch (error) {
			throw hasCode(error, "workers.memory")
				? tooLarge(`needs more than ${maximumMemoryMiB} MiB of memory`)
				: error;
		}
	}
}

function tooLarge(problem: string): AlthingError {
	return new AlthingError(
		"compliance.report_too_large",
		`The report ${problem}. Choose HTML, which is the smallest format with all registers, a shorter period or a single account.`,
	);
}
