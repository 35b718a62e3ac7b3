/** Replaces the peer ids and job ids in audit text with names and links. */
import type { ComponentChildren } from "preact";
import { href } from "../../route.ts";
import { useOrganizations, useQuery } from "../../rpc/hooks.ts";

export type WithNames = (text: string) => ComponentChildren;

const SHORT_ID_LENGTH = 12;
/** Matches a peer id or a job id prefix. */
const ID = /\b(12D3KooW\w{44}|[0-9a-f]{12})\b/;

/** @returns a function that replaces the ids in a text with organization names and job links */
export function useNames(): WithNames {
	const organizationOf = useOrganizations();
	const { jobs = [] } = useQuery("job.list", {}).data ?? {};
	const byId = new Map(jobs.map((job) => [job.id.slice(0, SHORT_ID_LENGTH), job]));
	function named(id: string): ComponentChildren {
		if (id.length > SHORT_ID_LENGTH) return organizationOf(id);
		const job = byId.get(id);
		return job ? <a href={href(["jobs", job.id])}>{job.name}</a> : id;
	}
	return (text) => text.split(ID).map((part, place) => (place % 2 === 0 ? part : named(part)));
}
