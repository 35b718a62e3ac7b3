/** The names of requests to change the charter: an organization that asks to join, `expel NAME`, or `amendment`. */
import { AlthingError } from "../../../crypto/error.ts";
import type { FederationView } from "../../api/federation/membership.ts";
import { idNamed, looksLikeId, type Named } from "../common/names.ts";
import type { Session } from "../common/session.ts";
import { timeText } from "../common/text.ts";
import { Awaited, waitFor } from "../common/waiting.ts";

const AMENDMENT = "amendment";

export function namedRequests({ pending, members }: Pick<FederationView, "pending" | "members">): Named[] {
	const nameOf = (id: string) => members.find(({ peer }) => peer === id)?.organization ?? id;
	return pending.map(({ requestId, kind, organization, subject, requestedAt }) => ({
		id: requestId,
		name: kind === "amend" ? AMENDMENT : (organization ?? `${kind} ${nameOf(subject)}`),
		about: `${kind}, peer ${subject}, requested ${timeText(requestedAt)}`,
	}));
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
	if (timeoutSeconds === undefined && texts.every(looksLikeId)) return texts;
	const node = await client();
	return waitFor(out, timeoutSeconds, async () => {
		const view = await node.call("federation.show", {});
		const ids = texts.map((text) => idNamed(namedRequests(view), text));
		const absent = texts.filter((_, place) => ids[place] === undefined);
		// A restored node asks to join under the name of a member, but that member is then not connected.
		const member = view.members.find(
			({ organization, connected }) => connected && absent.includes(organization),
		);
		if (member !== undefined) throw notPending(`${member.organization} is already a member.`);
		if (absent.length > 0 && timeoutSeconds !== undefined)
			return new Awaited(absent.map(awaitedText).join(", and "));
		const unknown = absent.find((text) => !looksLikeId(text));
		if (unknown !== undefined && texts.length > 1)
			throw notPending(
				`No request named ${unknown} is pending, so none was approved. To wait for it, pass --wait SECONDS.`,
			);
		// The node explains why a request is not pending, and checks a short id against earlier requests.
		return texts.map((text, place) => (looksLikeId(text) ? text : (ids[place] ?? text)));
	});
}

function notPending(message: string): AlthingError {
	return new AlthingError("federation.request_not_found", message);
}

function awaitedText(text: string): string {
	if (text === AMENDMENT) return "a member to propose an amendment";
	return looksLikeId(text) || text.startsWith("expel ") ? `the request ${text}` : `${text} to ask to join`;
}
