/** The page of one model. `?tab=evaluate` and `?tab=apply` open its forms. */
import { useRef } from "preact/hooks";
import { Loaded, Notice, Page, Tabs, Time } from "../../components/index.ts";
import { counted } from "../../format.ts";
import { href } from "../../route.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { Overview } from "./Overview.tsx";
import { findTask, type Model } from "./task.ts";
import { listUses, UseModel } from "./UseModel.tsx";

export function ModelPage({ job, tab }: { readonly job: string; readonly tab: string }) {
	const query = useQuery("model.show", { job }, { on: ["job.state", "job.round", "job.personal"], job });
	const { data } = query;
	return (
		<Page
			title={data?.name ?? "Model"}
			parent={{ title: "Models", href: href(["models"]) }}
			description={
				data && (
					<>
						{data.analysis
							? `Analysis ${data.analysis.number} of a study`
							: `The model after ${counted(data.round, "round")}`}
						, created <Time at={data.createdAt} />
					</>
				)
			}
			actions={
				data && (
					<a class="button" href={href(["jobs", data.job])}>
						Job
					</a>
				)
			}
		>
			<Loaded query={query}>{(model) => <Views model={model} address={job} tab={tab} />}</Loaded>
		</Page>
	);
}

function Views({
	model,
	address,
	tab,
}: {
	readonly model: Model;
	readonly address: string;
	readonly tab: string;
}) {
	const task = findTask(model);
	const uses = listUses(task);
	const current = Object.hasOwn(uses, tab) ? tab : "";
	// The forms make calls of their own, so they are mounted only once they are wanted.
	const wasUsed = useRef(false);
	wasUsed.current ||= current !== "";

	const tabs = Object.entries({ "": "Overview", ...uses }).map(([key, title]) => ({
		title,
		href: href(["models", address], key === "" ? {} : { tab: key }),
		isCurrent: key === current,
	}));
	return (
		<>
			{model.versionWarning && <Notice tone="warning">{model.versionWarning}</Notice>}
			{model.erasureWarning && <Notice tone="warning">{model.erasureWarning}</Notice>}
			{tabs.length > 1 && <Tabs label="Model" tabs={tabs} />}
			{tabs.length === 1 && task !== undefined && (
				<p class="muted">
					A data scientist or an admin can evaluate this model and download its predictions. A privacy officer
					can evaluate it on this organization’s datasets.
				</p>
			)}
			{current === "" && <Overview model={model} />}
			{wasUsed.current && <UseModel model={model} task={task!} tab={current} />}
		</>
	);
}
