/** Builds all registers for a set of laws, as plain JSON. */

import type { Law } from "../../audit/declarations/laws.ts";
import { type ApprovalRecord, approvalRecords } from "./approvals.ts";
import { type Disclosure, disclosures, type ModelExport, modelExports } from "./disclosures.ts";
import { type ErasureRecord, erasureRecords } from "./erasure.ts";
import type { History } from "./history.ts";
import { type ImpactDraft, impactDrafts } from "./impact.ts";
import { type JobRecord, jobRecords } from "./jobs.ts";
import { type ProcessingRecord, processingRecords } from "./processing.ts";
import { type RequestRecord, requestRecords } from "./requests.ts";
import { type RestoreRecord, restoreRecords } from "./restores.ts";

export interface Registers {
	readonly jobs: readonly JobRecord[];
	/** Absent if there are none, because reports of older logs must keep their bytes to verify. */
	readonly approvals?: readonly ApprovalRecord[];
	readonly processing: readonly ProcessingRecord[];
	readonly impact: readonly ImpactDraft[];
	readonly disclosures: readonly Disclosure[];
	readonly exports: readonly ModelExport[];
	readonly requests: readonly RequestRecord[];
	readonly erasures: readonly ErasureRecord[];
	/** Absent if there are none. */
	readonly restores?: readonly RestoreRecord[];
}

/** @param asOf the ISO time at which deadlines are evaluated */
export function registersOf(history: History, laws: readonly Law[], asOf: string): Registers {
	const jobs = jobRecords(history);
	const processing = processingRecords(history, jobs, laws, asOf);
	const exports = modelExports(history);
	const approvals = approvalRecords(history, jobs, asOf);
	const restores = restoreRecords(history);
	return {
		jobs,
		...(approvals.length > 0 && { approvals }),
		processing,
		impact: impactDrafts(processing, jobs, exports),
		disclosures: disclosures(history, jobs),
		exports,
		requests: requestRecords(history, asOf).filter(({ law }) => laws.includes(law)),
		erasures: erasureRecords(history),
		...(restores.length > 0 && { restores }),
	};
}
