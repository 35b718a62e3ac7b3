/** What a private set intersection (PSI) job reveals, for each kind of result and each protocol. */
import { EXACT, NO_MODIFIED_TABLE, NO_RESTART, PUBLIC_SIZE } from "../jobs/commonDisclosures.ts";
import { ASSUMPTIONS, type Audience, type DisclosedItem, type Disclosure } from "../jobs/disclosure.ts";
import { MOST_COMPARED } from "./organizations.ts";
import { answersOnce } from "./restarts.ts";
import { maximumKeysQueried, type PsiJob } from "./specification.ts";

/** Nothing checks that a recipient blinds all its keys with one secret. */
const ONE_BLIND =
	"no modified node: as a recipient it learns exactly which keys are common, and each one's value in a sum";
const ONE_BLIND_WITH_NOISE = `${ONE_BLIND}, despite the noise and outside the key quota`;
/** For each protocol, what a party gains by deviating, beyond the choice of its own keys. */
const MODIFIED_NODE: Readonly<Record<PsiJob["protocol"], string | undefined>> = {
	x25519: "no modified node: it can make the other party's result wrong",
	oblivious_transfer:
		"no modified node: it can test keys that the key quota does not count, as the receiver without limit",
	published_set: "no modified node at the list's owner: it can make the result wrong",
	shares_of_zero: NO_MODIFIED_TABLE,
	ristretto255: undefined,
};
/** Each recipient's result has noise of its own, calibrated for that result alone. */
const ONE_RESULT =
	"nobody sees both organizations' results: together they cost up to twice epsilon and delta";
/** Above this, listing the keys fails with `psi.same_keys`, and the other parties see the failure. */
const FEW_DUPLICATES = "fewer than about two million records that share one key";
const NO_COLLUSION =
	"no collusion with a recipient: colluding parties learn as much as if they all held the recipient's keys";

export function psiDisclosure(spec: PsiJob): Disclosure {
	const items = [...resultItems(spec), ...ownKeyItems(spec), listLengthItem(spec), PUBLIC_SIZE];
	const statusReason = experimentalBecause(spec);
	return statusReason === undefined
		? { status: "stable", items }
		: { status: "experimental", statusReason, items };
}

/**
 * Most keys that the other organizations test against one organization's records in a job without noise.
 * @param peer its id
 */
export function keysQueried(spec: PsiJob, peer: string): number {
	const { data, results } = spec;
	if (data.from?.includes(peer) === false) return 0;
	if (data.publishedBy !== undefined && data.publishedBy !== peer) return 0;
	const askers = (results.to ?? data.from)?.filter((other) => other !== peer).length ?? MOST_COMPARED - 1;
	// With `atLeast` every recipient queries its own list. Otherwise a key has to be on all lists at once.
	return maximumKeysQueried(spec) * (results.atLeast === undefined ? Math.min(askers, 1) : askers);
}

function resultItems(spec: PsiJob): DisclosedItem[] {
	const { privacy, results } = spec;
	const to = recipientsOf(spec);
	const keys = `up to ${maximumKeysQueried(spec).toLocaleString("en-US")} keys`;
	const assumes = assumptionsOf(spec);
	if (results.kind === "records") {
		const similar = spec.keys.fields.some(({ kind }) => kind === "similar");
		const holders =
			results.atLeast === undefined
				? "all the compared organizations hold"
				: `at least ${results.atLeast} of the compared organizations hold, and which organizations hold each of them`;
		const likeness = similar ? ", including similar names and how closely they match" : "";
		const what = `which of a recipient's keys (${keys} queried) ${holders}${likeness}`;
		return [{ id: "common_keys", what, to, protection: EXACT, assumes }];
	}
	const [id, what] =
		results.value === undefined
			? ["common_count", "the number of keys that both organizations hold"]
			: [
					"common_sum",
					`the sum of column "${results.value.column}" over the keys that both organizations hold`,
				];
	if (privacy.mechanism === "none")
		return [{ id, what: `${what} (${keys} queried)`, to, protection: EXACT, assumes }];
	const { epsilon, delta } = privacy;
	const protection = { kind: "differential_privacy", epsilon, delta, unit: "record" } as const;
	return [{ id, what, to, protection, assumes }];
}

/** Shown at the recipient's own node only, but also to its data scientists. A job with noise withholds it. */
function ownKeyItems(spec: PsiJob): DisclosedItem[] {
	if (spec.privacy.mechanism !== "none") return [];
	const counted = spec.results.kind === "records" ? "match, and how many have" : "have";
	const what = `how many of a recipient's own records ${counted} an unreadable key`;
	const to = { kind: "role", role: "the users of that recipient's node" } as const;
	return [{ id: "own_key_counts", what, to, protection: EXACT, assumes: [] }];
}

function listLengthItem({ data, privacy }: PsiJob): DisclosedItem {
	return {
		id: "list_length",
		what: "the length of each organization's padded list of keys",
		to: data.from === undefined ? { kind: "participants" } : { kind: "peers", peers: data.from },
		protection: { kind: "public_size" },
		assumes: privacy.mechanism === "none" ? [FEW_DUPLICATES] : [],
	};
}

function recipientsOf({ data, results }: PsiJob): Audience {
	const peers = (results.to ?? data.from)?.filter((peer) => peer !== data.publishedBy);
	if (peers !== undefined) return { kind: "peers", peers };
	if (data.publishedBy === undefined) return { kind: "participants" };
	return { kind: "role", role: "the organization that queries the published list" };
}

function assumptionsOf({ data, privacy, protocol, results }: PsiJob): string[] {
	if (privacy.mechanism !== "none")
		return [ASSUMPTIONS.semiHonest, ONE_BLIND_WITH_NOISE, ...(results.to?.length === 1 ? [] : [ONE_RESULT])];
	const gain = results.kind === "records" ? MODIFIED_NODE[protocol] : ONE_BLIND;
	return [
		...(gain === undefined ? [] : [ASSUMPTIONS.semiHonest, gain]),
		ASSUMPTIONS.realInputs,
		...(protocol === "shares_of_zero" ? [NO_COLLUSION] : []),
		...(results.kind !== "records" || answersOnce({ protocol, data }) ? [] : [NO_RESTART]),
	];
}

function experimentalBecause({ privacy, protocol, results }: PsiJob): string | undefined {
	if (protocol === "shares_of_zero")
		return "Multi-party PSI is our own composition of published protocols and has had no outside review.";
	if (results.kind === "sum" || privacy.mechanism !== "none")
		return "Encoding values or noise as extra keys is our own construction and has had no outside review.";
	return undefined;
}
