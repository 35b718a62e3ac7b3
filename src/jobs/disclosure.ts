/**
 * The disclosure statement of a job: everything that it reveals about records, to whom, and under which protection.
 * Each technique computes its items from the resolved job. Whatever leaves a node and depends on records is either
 * noised and charged, or named here.
 */

/** The recipients of a disclosed item. */
export type Audience =
	/** With `recipient`, also the member with this peer id, which contributes no records. */
	| { readonly kind: "participants"; readonly recipient?: string }
	| { readonly kind: "members" | "submitter" | "coordinator" }
	/** The data scientists of the organization whose records the item depends on. */
	| { readonly kind: "own_data_scientists" }
	/** Particular organizations, by peer id. */
	| { readonly kind: "peers"; readonly peers: readonly string[] }
	/** A role in the protocol that the job file does not bind to a peer, such as "the label holder". */
	| { readonly kind: "role"; readonly role: string };

/** The protection that limits the information in a disclosed item. */
export type Protection =
	| {
			readonly kind: "differential_privacy";
			/**
			 * The budget of the whole job: its differentially private items jointly satisfy (epsilon, delta)-DP.
			 */
			readonly epsilon: number;
			readonly delta: number;
			/**
			 * `person`: all rows of one person. `aligned_record`: one organization's values of a record that all
			 * participants know it to hold. `aligned_person`: one organization's rows of such a person.
			 */
			readonly unit: "record" | "person" | "organization" | "aligned_record" | "aligned_person";
	  }
	/** No noise. With `minimumRecords`, the item is withheld for groups of fewer records. */
	| { readonly kind: "exact"; readonly minimumRecords?: number }
	/** A dataset's public size: its declared capacity, or its number of records rounded up to two digits. */
	| { readonly kind: "public_size" }
	/** Part of a schema that the submitter read from its own file and chose to publish, or a stored model that it chose to share. */
	| { readonly kind: "declared"; readonly isModel?: true };

export interface DisclosedItem {
	/** Stable name in snake case. The replay audit exempts observations by this name. */
	readonly id: string;
	/** A noun phrase for the approver, such as "which of your records the other participants also hold". */
	readonly what: string;
	/** The particulars, if `what` would be too long with them. `what` still admits the worst that they do. */
	readonly details?: readonly string[];
	/** Whether some of its sums are those of a single organization by design. `what` must say so too. */
	readonly showsOwnTotals?: boolean;
	readonly to: Audience;
	readonly protection: Protection;
	/** Conditions without which more is revealed, such as "semi-honest parties". */
	readonly assumes: readonly string[];
}

/** The role of a node's user. */
export type NodeRole = "admin" | "data_scientist" | "privacy_officer" | "auditor";

/** The values that a job computes from one organization's records and keeps at its node (see disclose.ts). */
export type OwnItem = "personal_model" | "local_metrics";

export interface Disclosure {
	/** A label only: it never blocks a job. It follows from the features that the job uses (featureStatus.ts). */
	readonly status: "stable" | "experimental";
	/** Why the status is experimental. */
	readonly statusReason?: string;
	readonly items: readonly DisclosedItem[];
	/**
	 * The roles that get a value because they can compute its like without any job: by reading the records, or with
	 * `model.evaluate`. The job reveals nothing new to them, so these are not items and no rule counts them.
	 */
	readonly overseers?: { readonly [Item in OwnItem]?: readonly Exclude<NodeRole, "data_scientist">[] };
}

/** Assumptions that several techniques share. */
export const ASSUMPTIONS = {
	fewCorrupt: "at most f corrupt members",
	/** For sums that depend on earlier totals, which any participant can shift at will. */
	noFalseTotals:
		"no modified node: it can falsify totals to pass the disclosure guards, and aim later sums at single records",
	semiHonest: "semi-honest parties",
	realInputs: "parties that submit their real records",
} as const;

/** Returns a statement that gives f, the number of members that may be corrupt in its job, if that is known. */
export function withCorruption(statement: Disclosure, corruption: number | undefined): Disclosure {
	if (corruption === undefined) return statement;
	const bound =
		corruption === 0
			? "no corrupt member"
			: `at most ${corruption} corrupt ${corruption === 1 ? "member" : "members"}`;
	const items = statement.items.map((item) => ({
		...item,
		assumes: item.assumes.map((one) => (one === ASSUMPTIONS.fewCorrupt ? bound : one)),
	}));
	return { ...statement, items };
}

/**
 * Adds a job's recipient to the audience of all that its participants learn. It is sent less than that, but a result
 * can give away any of the sums behind it.
 * @param ofPartner an item that only the partner in a sum of two can derive
 */
export function withRecipientNamed(
	statement: Disclosure,
	recipient: string | undefined,
	ofPartner: DisclosedItem | undefined,
): Disclosure {
	if (recipient === undefined) return statement;
	const items = statement.items.map((item) =>
		item.to.kind === "participants" && item !== ofPartner ? { ...item, to: { ...item.to, recipient } } : item,
	);
	return { ...statement, items };
}

/** The items of a statement that differential privacy does not protect, other than public sizes. */
export function exactItems({ items }: Disclosure): DisclosedItem[] {
	return items.filter(({ protection }) => protection.kind === "exact");
}
