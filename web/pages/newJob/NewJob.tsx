/** The New job page: a form that builds a job file, which the node validates as the user types. */
import { Fragment } from "preact";
import { useState } from "preact/hooks";
import {
	Code,
	Download,
	Empty,
	Field,
	Loaded,
	Notice,
	Page,
	Section,
	Sentence,
	Tabs,
} from "../../components/index.ts";
import { href, type Route } from "../../route.ts";
import { useLatest, useQuery, useSettled } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { NoDatasets } from "../datasets/NoDatasets.tsx";
import type { Group, Typed } from "../forms/fields.ts";
import { Input } from "../forms/Input.tsx";
import { TrainFile } from "./file/TrainFile.tsx";
import { formOf, withTyped } from "./form.ts";
import { type PlacedProblem, placeProblem } from "./problems.ts";
import { analysisCount, withAnotherAnalysis, withoutAnalysis } from "./study.ts";
import type { Surroundings } from "./surroundings.ts";
import { TrainAgain } from "./TrainAgain.tsx";
import { useSurroundings } from "./useSurroundings.ts";
import { Verdict } from "./Verdict.tsx";

interface Entered {
	readonly typed: Typed;
	readonly update: (change: (before: Typed) => Typed) => void;
}

/** `#/new-job?dataset=NAME` starts with that dataset, and `#/new-job/file` trains on a file. */
export function NewJob({ path, query }: Route) {
	const mayNameFiles = may("file.list");
	const isFile = mayNameFiles && path[0] === "file";
	const tabs = [
		{ title: "On a dataset", href: href(["new-job"]), isCurrent: !isFile },
		{ title: "Train on a file", href: href(["new-job", "file"]), isCurrent: isFile },
	];
	const description = isFile
		? "The node detects the file’s columns and chooses the model. Each of the other members selects its own file."
		: "As you type, the job is checked against the charter and this organization's policy and budget. Checking spends no budget.";
	return (
		<Page title="New job" description={description}>
			{mayNameFiles && <Tabs label="Source of the records" tabs={tabs} />}
			{isFile ? <TrainFile /> : <OnDataset first={query.get("dataset")} />}
		</Page>
	);
}

function OnDataset({ first }: { readonly first: string | null }) {
	const [typed, update] = useState<Typed>(first === null ? {} : { "data.set": first });
	const surroundings = useSurroundings(typed["data.set"] as string | undefined);
	return (
		<Loaded query={surroundings}>
			{(around) =>
				around === null ? (
					<Empty>
						<NoDatasets />
					</Empty>
				) : (
					<>
						<TrainAgain key={around.dataset.name} dataset={around.dataset.name} />
						<Editor around={around} typed={typed} update={update} />
					</>
				)
			}
		</Loaded>
	);
}

/** Keeps the last result until a new one arrives. `isCurrent` says whether it applies to this exact file. */
function useCheck(file: string) {
	const settled = useSettled(file);
	const { data, error } = useQuery("job.check", { file: settled }, { on: ["job.state"] });
	const found: ResultOf<"job.check"> = useLatest(data) ?? { problems: [] };
	return { ...found, error, isCurrent: settled === file && data !== undefined };
}

function Editor({ around, typed, update }: Entered & { readonly around: Surroundings }) {
	const [edited, setEdited] = useState<string | undefined>(undefined);
	const { groups, file: written } = formOf(around, typed);
	const isForm = edited === undefined;
	const file = edited ?? written;
	const check = useCheck(file);
	// A job that can be submitted despite a problem runs without this organization.
	const faults = check.spec === undefined ? check.problems : [];
	const problems = faults.map((problem) => placeProblem(problem, isForm ? groups : undefined));
	const fileSection = (
		<Section
			title="Job file"
			actions={
				<>
					<button type="button" onClick={() => setEdited(isForm ? file : undefined)}>
						{isForm ? "Edit as text" : "Discard edits"}
					</button>
					<Download file={() => ({ name: `${check.spec?.name ?? "job"}.yaml`, content: file })}>
						YAML
					</Download>
				</>
			}
		>
			{isForm ? (
				<Code>{file}</Code>
			) : (
				<Field label="File contents" hint="You can use any technique and any job file key.">
					<textarea
						class="job-file"
						rows={26}
						spellcheck={false}
						value={file}
						onInput={(event) => setEdited(event.currentTarget.value)}
					/>
				</Field>
			)}
		</Section>
	);
	return (
		<div class={isForm ? "new-job" : "new-job as-text"}>
			{isForm && <Groups groups={groups} problems={problems} typed={typed} update={update} />}
			<div class={isForm ? "stack job-side" : "columns"}>
				<Verdict
					{...check}
					isForOthers={faults.length < check.problems.length}
					problems={problems.map(({ text }) => text)}
				/>
				{fileSection}
			</div>
		</div>
	);
}

function Groups({
	groups,
	problems,
	typed,
	update,
}: Entered & { readonly groups: readonly Group[]; readonly problems: readonly PlacedProblem[] }) {
	const count = analysisCount(typed);
	const removal = (analysis: number) => (
		<button type="button" class="quiet" onClick={() => update((before) => withoutAnalysis(before, analysis))}>
			Remove
		</button>
	);
	return (
		<div class="stack">
			{groups.map((group) => (
				<Fragment key={group.title}>
					<Section
						title={group.title}
						description={group.description}
						actions={group.analysis !== undefined && count > 1 && removal(group.analysis)}
					>
						{group.fields.length > 0 && (
							<div class="fields">
								{group.fields.map((field) => (
									<Input
										key={field.key}
										field={field}
										error={problems.find(({ place }) => place === field)?.message}
										onChange={(value) => update((before) => withTyped(before, field.key, value))}
									/>
								))}
							</div>
						)}
						{problems
							.filter(({ place }) => place === group)
							.map(({ message }) => (
								<Notice key={message} tone="bad">
									<Sentence text={message} />
								</Notice>
							))}
					</Section>
					{group.analysis === count - 1 && (
						<div class="row">
							<button type="button" onClick={() => update(withAnotherAnalysis)}>
								Add an analysis
							</button>
						</div>
					)}
				</Fragment>
			))}
		</div>
	);
}
