/** Which jobs get a local trial, and what it needs to know about them. */
import type { PeerId } from "#crypto/primitives/identity.ts";
import { techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { Datasets } from "../../data/datasets.ts";
import type { ProposedJob } from "./minimumRecords.ts";
import type { StudyNotes } from "./studyNotes.ts";

export interface Job extends Omit<ProposedJob, "charter"> {
	readonly agreement: {
		readonly isOpen: boolean;
		readonly ownResponse: object | undefined;
		readonly holds?: ReadonlyMap<PeerId, unknown>;
	};
}

export interface TriedRecords {
	readonly datasets: Pick<Datasets, "get" | "source" | "streams" | "digestContent">;
	readonly store: { readonly audit: Pick<AuditLog, "entries"> };
	readonly notes: Pick<StudyNotes, "of" | "add">;
}

/**
 * Whether this organization tries a job on its own records. Whether it accepts a private job must not depend on them.
 * Only an admin, who may read them anyway, can submit a single-organization job without noise.
 */
export function isTried({ spec, self }: Pick<Job, "spec" | "self">): boolean {
	const { promise, bringsRecords } = traitsOf(spec);
	return promise === undefined && !techniqueOf(spec).alone && (bringsRecords?.(self) ?? true);
}
