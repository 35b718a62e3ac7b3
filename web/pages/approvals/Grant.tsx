/** The form that grants a standing approval. With a job, it starts from the terms that cover that job. */
import { useState } from "preact/hooks";
import { shareText } from "#src/audit/approvalBook.ts";
import { distinctName } from "#src/audit/memberNames.ts";
import { Failure, Field, Loaded, Notice, Page, Section } from "../../components/index.ts";
import { formatWords } from "../../format.ts";
import { href, navigate } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import { useAction, useQuery } from "../../rpc/hooks.ts";
import type { ResultOf } from "../../rpc/types.ts";

export const ALL_APPROVALS = { title: "Standing approvals", href: href(["approvals"]) };

export function Grant({ job }: { readonly job: string | undefined }) {
	const choices = useQuery("approval.choices", { job }, { once: true });
	return (
		<Page
			title="Approve a project"
			parent={ALL_APPROVALS}
			description="Jobs that meet these terms are approved automatically, unless the node flags them for review or they include new code. The charter, your policy and your budgets still apply."
		>
			<Loaded query={choices}>{(loaded) => <GrantForm {...loaded} />}</Loaded>
		</Page>
	);
}

function GrantForm({ members, datasets, techniques, draft }: ResultOf<"approval.choices">) {
	const [dataset, setDataset] = useState(draft?.dataset ?? datasets[0]?.name);
	const [isAllChosen, setIsAllChosen] = useState(draft?.columns === "all");
	const columns = datasets.find(({ name }) => name === dataset)?.columns ?? [];
	const isAll = isAllChosen || columns.length === 0;
	const grant = useAction(async (form: FormData) => {
		const texts = (name: string) => form.getAll(name).map(String);
		const { id } = await call("approval.grant", {
			purpose: String(form.get("purpose")),
			members: texts("members"),
			dataset: String(form.get("dataset")),
			columns: isAll ? "all" : texts("columns"),
			techniques: texts("techniques"),
			epsilon: Number(form.get("epsilon")),
			exactAnalyses: Number(form.get("exactAnalyses")),
			until: String(form.get("until")),
		});
		navigate(href(["approvals", id]));
	});

	function submit(event: Event & { readonly currentTarget: HTMLFormElement }): void {
		event.preventDefault();
		void grant.run(new FormData(event.currentTarget));
	}

	return (
		<form class="stack" onSubmit={submit}>
			{draft?.purpose === "" && (
				<Notice tone="warning">
					This job does not state a purpose, so a standing approval cannot cover it. Future jobs must state
					the purpose that you enter here.
				</Notice>
			)}
			<Section title="Project">
				<Field
					label="Purpose"
					hint="Give this text to the submitters. A job’s description must match it exactly, or begin with it followed by a colon."
				>
					<input name="purpose" maxLength={200} required defaultValue={draft?.purpose} />
				</Field>
				<Picks
					legend="Members that may submit"
					name="members"
					options={members.map(({ peer }) => [peer, distinctName(members, peer)])}
					picked={draft?.members}
					isRequired
				/>
				<Picks
					legend="Techniques"
					name="techniques"
					options={techniques.map((name) => [name, formatWords(name)])}
					picked={draft?.techniques}
					isRequired
				/>
			</Section>
			<Section title="Data">
				<Field label="Dataset">
					<select
						name="dataset"
						required
						value={dataset}
						onChange={(event) => setDataset(event.currentTarget.value)}
					>
						{datasets.map(({ name }) => (
							<option key={name}>{name}</option>
						))}
					</select>
				</Field>
				<label>
					<input
						type="checkbox"
						checked={isAll}
						disabled={columns.length === 0}
						onChange={() => setIsAllChosen(!isAll)}
					/>{" "}
					All columns
					{columns.length === 0 && ", because the node cannot tell which columns of this dataset a job reads"}
				</label>
				{!isAll && (
					<Picks
						key={dataset}
						legend="Columns that jobs may read, including in filters and weights"
						name="columns"
						options={columns.map((name) => [name, name])}
						picked={dataset === draft?.dataset && draft?.columns !== "all" ? draft?.columns : []}
					/>
				)}
			</Section>
			<Section
				title="Limits"
				description={`Enter a total epsilon, a number of exact analyses, or both.${draft ? ` One job like this needs ${shareText(draft.share)}.` : ""}`}
			>
				<div class="fields">
					<Field
						label="Total epsilon"
						hint="The limit on the sum of the epsilons of the differentially private jobs under this approval."
					>
						<input
							name="epsilon"
							type="number"
							min={0}
							step="any"
							defaultValue={String(draft?.share.epsilon || "")}
						/>
					</Field>
					<Field
						label="Exact analyses"
						hint="The maximum number of analyses that run without noise. Each analysis in a study counts as one."
					>
						<input
							name="exactAnalyses"
							type="number"
							min={0}
							defaultValue={String(draft?.share.exactAnalyses || "")}
						/>
					</Field>
					<Field label="Last day" hint="No job can start under this approval after this day (UTC).">
						<input name="until" type="date" required />
					</Field>
				</div>
			</Section>
			<Failure error={grant.error} />
			<div class="row end">
				<span class="muted">Pending jobs that meet these terms will be accepted immediately.</span>
				<button type="submit" class="primary" aria-disabled={grant.isBusy}>
					Grant
				</button>
			</div>
		</form>
	);
}

/** A group of checkboxes. */
function Picks(props: {
	readonly legend: string;
	readonly name: string;
	readonly options: readonly (readonly [value: string, label: string])[];
	readonly picked: readonly string[] | undefined;
	/** Whether the browser asks for at least one. */
	readonly isRequired?: boolean;
}) {
	const [picked, setPicked] = useState(props.picked ?? []);
	const toggle = (value: string) =>
		setPicked(picked.includes(value) ? picked.filter((one) => one !== value) : [...picked, value]);
	return (
		<fieldset>
			<legend>{props.legend}</legend>
			<div class="picks">
				{props.options.map(([value, label]) => (
					<label key={value}>
						<input
							type="checkbox"
							name={props.name}
							value={value}
							checked={picked.includes(value)}
							required={props.isRequired && picked.length === 0}
							onChange={() => toggle(value)}
						/>{" "}
						{label}
					</label>
				))}
			</div>
		</fieldset>
	);
}
