/**
 * What was deliberately removed since the recorded release, as losses.ts words it. The changelog has an upgrade step for
 * each removal that a program could notice.
 */
export const REMOVALS: readonly RegExp[] = [
	// PSI by oblivious transfer.
	/^althing psi --protocol: no more oblivious_transfer$/,
	/^error psi\.(unplaced|wrong_claim|wrong_transfer) is gone$/,
	// Cohort trees.
	/^error hierarchy\.(bad_parts|bad_size|not_dealt) is gone$/,
	/^job\.status answers now step is no longer cohorts$/,
	// One notice has replaced the advisories.
	/^advisory\.list answers advisories\[\] (kind|severity|unchecked|results\[\] (kind|verdict|cause|unknown)) /,
	/^job\.show answers disclosureCorrection is gone$/,
	// All members speak one protocol version.
	/^peer\.test answers members\[\] untested is no longer older_release$/,
	// A job of an earlier version never opens its sums. An unfinished one ends with `job.other_version`.
	/^error encryption\.old_encoding is gone$/,
	// A duration depends on the records, so only their owner gets it.
	/^budget\.report answers rows\[\] durationMs may be missing now$/,
	// Studies have one revision.
	/^error study\.unreleased_finding is gone$/,
	// The answer has passed the gate, so no client needs to know what a part showed.
	/^job\.show answers presentation result earlier is gone$/,
	// A fit's formula is an ordinary one.
	/^R S3method\(.*,althing_formula(_text)?\) is gone$/,
	// These are keys of job files, which the recording took for error codes. The keys remain.
	/^error (aggregation\.pipelined|privacy\.correlation|program\.name|results\.kind) is gone$/,
	/^error (model\.(arguments|bundle|cells|kind|loop)|training\.(calibration|keep|optimizer)) is gone$/,
];
