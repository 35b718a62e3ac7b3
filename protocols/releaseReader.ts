/** The contract by which the ledger's audit learns what a run has released. Readers are listed in runReleases.ts. */

/** A release with this node's contribution, as a write-ahead record proves it. */
export interface ProvenRelease {
	readonly round: number;
	/** The attempt whose charge paid for it. */
	readonly attempt: number;
	/** Whether it includes an evaluation on the test set. */
	readonly evaluated?: boolean;
	/** Set if the record proves that the job is private. Otherwise the job's specification decides. */
	readonly isPrivate?: true;
	/** Set if no other attempt at the round can ever be revealed. */
	readonly othersUnopened?: true;
}

/**
 * Takes one job's write-ahead records in order, and returns the release that each proves, if any.
 * @throws AlthingError if a record cannot be decoded
 */
export type ReleaseReader = (record: Uint8Array) => ProvenRelease | undefined;
