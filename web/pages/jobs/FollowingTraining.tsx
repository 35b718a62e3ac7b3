/** On the page of a job that measures the members' files, leads to the training that follows it. */
import { Notice, Sentence } from "../../components/index.ts";
import { href } from "../../route.ts";
import { useQuery } from "../../rpc/hooks.ts";

/** Shows nothing to a role that may not follow it, or at a member that named no file. */
export function FollowingTraining({ job }: { readonly job: string }) {
	const { data } = useQuery("train.progress", { job }, { on: ["job.state"], everyMs: 5_000 });
	if (data === undefined) return null;
	const { training, problem } = data;
	if (problem !== undefined)
		return (
			<Notice tone="bad">
				<Sentence text={problem} />
			</Notice>
		);
	return (
		<Notice tone="neutral">
			This job collects statistics about the columns in the members’ files.{" "}
			{training === undefined ? (
				"The training job will run after it."
			) : (
				<a href={href(["jobs", training])}>Show the training</a>
			)}
		</Notice>
	);
}
