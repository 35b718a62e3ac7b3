/** Explains a pending request with `awaitedByKey`, in the inbox and on the command line. */
export const AWAITED_BY_KEY =
	"This change is already in the charter, but applying it to the threshold key needs approval from more members than the quorum that decided it. Approving lets this node reshare the key with the new members or the lower threshold.";
