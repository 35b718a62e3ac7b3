/** Helpers shared by the operator pages. */
import { formatDuration, MISSING } from "../../format.ts";
import { href } from "../../route.ts";
import { useQuery } from "../../rpc/hooks.ts";

/** Formats a clock offset. Less than a second may just be network delay. */
export function formatOffset(aheadMs: number | undefined): string {
	if (aheadMs === undefined) return MISSING;
	if (Math.abs(aheadMs) < 1000) return "In sync";
	return `${formatDuration(Math.abs(aheadMs) / 1000)} ${aheadMs > 0 ? "ahead" : "behind"}`;
}

/** @returns a function that links to a job by name; local queries and tuning runs have an id but no page */
export function useJobLinks() {
	const { data } = useQuery("job.list", {}, { on: ["job.state"] });
	return (job: string) => {
		const name = data?.jobs.find(({ id }) => id === job)?.name;
		return name === undefined ? (
			<code class="nowrap">{job.slice(0, 12)}</code>
		) : (
			<a href={href(["jobs", job])}>{name}</a>
		);
	};
}
