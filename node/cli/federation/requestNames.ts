/** The names of requests to change the charter: an organization that asks to join, `expel NAME`, or `amendment`. */
import { AlthingError } from "#crypto/error.ts";
import type { FederationView } from "../../api/federation/membership.ts";
import { idNamed, isWholeId, looksLikeId, type Named } from "../common/names.ts";
import type { Session } from "../common/session.ts";
import { timeText } from "../common/text.ts";
import { Awaited, waitFor } from "../common/waiting.ts";

const AMENDMENT = "amendment";
/** The names of requests that admit nobody. A newcomer with such a name must be given by its request's id. */
const RESERVED_NAME = /^(?:amendment$|expel |leave )/;
/** The node would take this for the start of an id, although it may be a short name. */
const SHORT_HEX = /^[0-9a-f]{1,3}$/;

export function namedRequests({ pending, members }: Pick<FederationView, "pending" | "members">): Named[] {
	const nameOf = (id: string) => members.find(({ peer }) => peer === id)?.organization ?? id;
	return pending.map(({ requestId, kind, organization, subject, requestedAt }) => {
		const newcomer =
			organization !== undefined && RESERVED_NAME.test(organization) ? requestId : organization;
		return {
			id: requestId,
			name: kind === "amend" ? AMENDMENT : (newcomer ?? `${kind} ${nameOf(subject)}`),
			about: `${kind}, peer ${subject}, requested ${timeText(requestedAt)}`,
		};
	});
}

/**
 * Returns the ids of pending requests, once all of them have arrived. Ids are returned as they were given.
 * @throws AlthingError `federation.request_not_found`, `usage.ambiguous_name`, `cli.wait_timeout`
 */
export async function requestIds(
	{ client, out }: Session,
	texts: readonly string[],
	timeoutSeconds: number | undefined,
): Promise<readonly string[]> {
	if (timeoutSeconds === undefined && texts.every(isWholeId)) return texts;
	const node = await client();
	return waitFor(out, timeoutSeconds, async () => {
		const view = await node.call("federation.show", {});
		const ids = texts.map((text) => idNamed(namedRequests(view), text));
		const absent = texts.filter((_, place) => ids[place] === undefined);
		for (const text of texts) if (!looksLikeId(text)) requireOneMeaning(view, text);
		if (absent.length > 0 && timeoutSeconds !== undefined)
			return new Awaited(absent.map(awaitedText).join(", and "));
		const unknown = absent.find((text) => !looksLikeId(text));
		if (unknown !== undefined && (texts.length > 1 || SHORT_HEX.test(unknown)))
			throw notPending(
				`No request named ${unknown} is pending, so no request was approved or rejected. \`althing federation pending\` lists the requests. To wait for one and approve it, pass --wait SECONDS to \`althing federation approve\`.`,
			);
		// The node explains why a request is not pending, and checks a short id against earlier requests.
		return texts.map((text, place) => (looksLikeId(text) ? text : (ids[place] ?? text)));
	});
}

/** Refuses a name that could mean another node than the request's. */
function requireOneMeaning({ members }: FederationView, text: string): void {
	if (members.filter(({ organization }) => text === `expel ${organization}`).length > 1)
		throw new AlthingError(
			"usage.ambiguous_name",
			`"${text}" is ambiguous, because several members have that name. Use the request's ID from \`althing federation pending\`.`,
		);

	// A restored node asks to join under the name of a member, but that member is then not connected.
	const isMember = members.some(({ organization, connected }) => connected && organization === text);
	if (isMember && !RESERVED_NAME.test(text))
		throw notPending(
			`${text} is already a member. To select a request from another organization with the same name, pass the request's ID.`,
		);
}

function notPending(message: string): AlthingError {
	return new AlthingError("federation.request_not_found", message);
}

function awaitedText(text: string): string {
	if (text === AMENDMENT) return "a member to propose an amendment";
	return looksLikeId(text) || text.startsWith("expel ") ? `the request ${text}` : `${text} to ask to join`;
}
