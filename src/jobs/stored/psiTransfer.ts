/** What the disclosure statement says about a finished job of PSI by oblivious transfer, which ran up to 0.5.0. */

export const TRANSFER_STATUS = {
	status: "experimental",
	statusReason:
		"This protocol has a known weakness. If the organization that receives the result modifies its software, it can check any number of identifiers against the other's records. Nobody would notice, and the key quota would not count these checks.",
} as const;

export const NO_MODIFIED_TRANSFER =
	"no modified node: it can make the other party's result wrong, and can check identifiers without being counted by the key quota. A modified receiver can check any number of them. A modified sender learns where the shared identifiers lie in the receiver's hash table, which reveals something about the receiver's other identifiers";
