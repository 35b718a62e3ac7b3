/** What the disclosure statement says about a finished job of PSI by oblivious transfer, which ran up to 0.5.0. */

export const TRANSFER_STATUS = {
	status: "experimental",
	statusReason:
		"A known weakness: a modified receiver can test keys without limit, unnoticed and outside the key quota.",
} as const;

export const NO_MODIFIED_TRANSFER =
	"no modified node: it can make the other party's result wrong, and test keys that the key quota does not count, as the receiver without limit; as the sender it learns the hash bins of common keys, which reveal something of the receiver's other keys";
