/** Stands in for the privacy officers of a kept testnet, whose nodes hold flagged jobs as real ones do. */
import { hasCode } from "../crypto/error.ts";
import { printable } from "../node/cli/common/text.ts";
import type { Daemon } from "./daemon.ts";
import type { EventFeed } from "./eventFeed.ts";
import type { Reporter } from "./reporter.ts";

/** Approves each flagged job that a node holds from now on, and prints the node's findings. */
export function approveFlaggedStudies(feed: EventFeed, reporter: Reporter): void {
	const say = (notice: string) => reporter.say("notice", notice, { notice }, "notable");

	feed.listen((daemon, { type, job }) => {
		if (type !== "job.approval_wanted" || job === undefined) return;
		approveStudy(daemon, job, say).catch((error: Error) => {
			// The user has decided on the job, or aborted it.
			if (["inbox.not_found", "job.decided", "job.ended"].some((code) => hasCode(error, code))) return;
			say(
				printable(
					`The testnet could not approve job ${job.slice(0, 12)} at ${daemon.name}: ${error.message}`,
				),
			);
		});
	});
}

async function approveStudy({ name, client }: Daemon, job: string, say: (notice: string) => void) {
	const { trial } = await client.call("inbox.show", { request: job });
	if (trial === undefined) return;

	const flagged = `${name} flags job ${job.slice(0, 12)}. The testnet approves it, but a real node waits for manual approval:`;
	if (trial.state === "flagged") say(printable([flagged, ...trial.findings].join(" ")));
	await client.call("job.approve", { job });
}
