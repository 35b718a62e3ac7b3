/** Verifies a running node's files for `althing backup`, which lacks the store key, and tells `doctor` what was verified. */
import { AlthingError } from "../../crypto/error.ts";
import type { CallContext } from "../api/call.ts";
import type { CheckedFiles } from "../api/operations/backups.ts";
import type { DoctorReport } from "../api/operations/node.ts";
import type { Journal } from "../store/index.ts";
import { checkRestorableFiles } from "./restorableFiles.ts";

interface Parts {
	readonly directory: string;
	readonly storeKey: Uint8Array;
	readonly journal: Pick<Journal, "lastSequence" | "recovery" | "skippedRecords">;
}

export class BackupChecks {
	readonly #parts: Parts;
	/** The outcome of the latest check since the node started. `at` is its ISO time. */
	#latest: { at: string; records: number } | { at: string; damage: AlthingError } | undefined;

	constructor(parts: Parts) {
		this.#parts = parts;
	}

	/** @throws AlthingError `backup.damaged_source` */
	async check({ signal }: Pick<CallContext, "signal">): Promise<CheckedFiles> {
		const { directory, storeKey, journal } = this.#parts;
		const at = new Date().toISOString();
		try {
			const options = { writtenRecords: journal.lastSequence, signal };
			const checked = await checkRestorableFiles(directory, storeKey, options);
			this.#latest = { at, records: checked.records };
			return checked;
		} catch (damage) {
			if (damage instanceof AlthingError && damage.code === "backup.damaged_source")
				this.#latest = { at, damage };
			throw damage;
		}
	}

	/** @param isForOperator whether the report may name a file, which can be a model's hash */
	describeStore(isForOperator: boolean): DoctorReport["checks"][number] {
		const latest = this.#latest;
		if (latest !== undefined && "damage" in latest) {
			const { path, remedy } = latest.damage.facts;
			return {
				name: "store",
				state: "failed",
				detail: `the backup of ${latest.at} failed, because ${isForOperator ? path : "a file"} is damaged or missing`,
				remedy: isForOperator ? String(remedy) : "ask an administrator to run `althing doctor`",
			};
		}

		const { lastSequence, recovery, skippedRecords } = this.#parts.journal;
		const report = (verified: string) =>
			({ name: "store", state: "ok", detail: `${lastSequence} journal records; ${verified}` }) as const;
		if (latest !== undefined)
			return report(`a backup verified the first ${latest.records} and all blobs at ${latest.at}`);

		const skipped = skippedRecords === 0 ? "" : ` and skipped ${skippedRecords} older ones`;
		return report(
			`at startup, the node verified ${recovery.records - skippedRecords}${skipped}. \`althing backup\` verifies all records and blobs`,
		);
	}
}
