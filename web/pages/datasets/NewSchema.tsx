/** Describes a file's columns, as `althing data describe` does. */
import { useState } from "preact/hooks";
import { Code, Download, Empty, Notice, Section, Warnings } from "../../components/index.ts";
import { call } from "../../rpc/call.ts";
import { useAction, useLatest, useQuery } from "../../rpc/hooks.ts";
import type { ParamsOf, ResultOf } from "../../rpc/types.ts";
import { ColumnTable } from "../files/ColumnTable.tsx";
import { type Answers, listDeclarations, listUnits } from "../files/declarations.ts";
import { FileFailure } from "../files/FileChoice.tsx";
import { askPerson, type GivenFile } from "../files/fileQuestions.ts";
import { Form, optionsOf, type Typed } from "../forms/fields.ts";
import { Inputs } from "../forms/Input.tsx";
import { Registration } from "./Registration.tsx";

type Draft = ResultOf<"data.draft">;

const UNREADABLE = new Map([
	["", "Refuse the file"],
	["missing", "Treat them as missing"],
]);

export function NewSchema({ file }: { readonly file: GivenFile }) {
	const [typed, update] = useState<Typed>({});
	const [answers, setAnswers] = useState<Answers>(new Map());
	const [checked, setChecked] = useState<{ readonly key: string; readonly draft?: Draft }>();
	const check = useAction(async (request: ParamsOf<"data.draft">) => {
		const key = JSON.stringify(request);
		setChecked({ key });
		setChecked({ key, draft: await call("data.draft", request) });
	});
	// The label decides the kind of its column, so the node proposes again when it changes.
	const chosenLabel = String(typed.label ?? "") || undefined;
	const query = useQuery("data.draft", { ...file, label: chosenLabel }, { once: true });
	const proposal = useLatest(query.data);
	if (proposal === undefined)
		return query.error ? <FileFailure error={query.error} /> : <Empty>Reading the file…</Empty>;

	const { fields, choices } = askAboutSchema(typed, proposal);
	const columns = proposal.columns.filter(({ name }) => name !== choices.person);
	const units = listUnits(
		columns.filter(({ name }) => name !== choices.label),
		answers,
	);
	const request = { ...file, ...choices, units, ...listDeclarations(columns, answers) };
	const key = JSON.stringify(request);
	const isCurrent = checked?.key === key;
	const draft = isCurrent ? checked.draft : undefined;
	const open = checked?.draft?.columns.flatMap(({ name, isOpen }) => (isOpen ? name : [])) ?? [];
	const error = isCurrent ? check.error : undefined;
	return (
		<>
			<Section
				title="Columns"
				description="The schema is public: members can read it, and models include it. Fill it in from public knowledge, never by looking at the records. Bounds do not need to be tight, and values outside them are clamped. Specify units so that other members can convert their data to match."
			>
				<FileFailure error={query.error} />
				<Inputs fields={fields} update={update} />
				<ColumnTable
					columns={columns}
					roles={new Map([[choices.label, "label"]])}
					answers={answers}
					onChange={setAnswers}
					invalid={[...open.filter((name) => isCurrent || !answers.has(name)), error?.facts.column]}
					isSchema
				/>
				<FileFailure error={error} />
				{draft && <Findings draft={draft} open={open} copied={request.copyCategories} />}
				<div class="row">
					<button
						type="button"
						class={draft?.schema ? "" : "primary"}
						aria-disabled={check.isBusy || query.data === undefined}
						onClick={() => query.data && check.run(request)}
					>
						Check the schema
					</button>
					{draft?.schema && (
						<Download file={() => ({ name: `${draft.name}.schema.yaml`, content: draft.text })}>
							YAML
						</Download>
					)}
				</div>
			</Section>
			<Registration
				file={file}
				suggestedName={proposal.name}
				nameHint="Use lowercase letters, digits and hyphens."
				ready={draft?.schema && { description: draft.schema }}
				pending="Check the schema first."
			/>
		</>
	);
}

function askAboutSchema(typed: Typed, { columns, likelyLabel, likelyPerson }: Draft) {
	const names = columns.map(({ name }) => name);
	const form = new Form(typed);
	form.group("");
	const guess = likelyLabel === undefined || typed.label ? "" : ` It may be “${likelyLabel}”.`;
	const label = form.choose(
		{ key: "label", label: "Label", hint: `The column that models predict by default.${guess}` },
		new Map([["", "None: each job chooses"], ...optionsOf(names, String)]),
	);
	const person = askPerson(form, names, likelyPerson);
	const defaultBounds = form.ask("text", {
		key: "defaultBounds",
		label: "Default bounds",
		hint: "These bounds apply to numeric columns whose own bounds are not set below. Example: 0,10000.",
	});
	const unreadable = form.choose(
		{
			key: "unreadable",
			label: "Unreadable cells",
			hint: "How to handle cells that cannot be parsed, such as text in a numeric column.",
		},
		UNREADABLE,
	);
	const choices = {
		label: label || undefined,
		person,
		defaultBounds: defaultBounds.trim() || undefined,
		unreadableAsMissing: unreadable !== "",
	};
	return { fields: form.groups[0]!.fields, choices };
}

function Findings(props: {
	readonly draft: Draft;
	readonly open: readonly string[];
	readonly copied: readonly string[];
}) {
	const { draft, open, copied } = props;
	return (
		<>
			{open.length > 0 ? (
				<Notice tone="bad">
					Enter bounds or categories for these columns, or ignore them: {open.join(", ")}.
				</Notice>
			) : (
				<Notice tone="good">The schema is complete.</Notice>
			)}
			<Warnings texts={draft.warnings} />
			{draft.columns
				.filter(({ name }) => copied.includes(name))
				.map(({ name, values }) => (
					<p key={name}>
						<strong>{name}</strong> has the categories {values?.join(", ")}.
					</p>
				))}
			{draft.schema && (
				<details>
					<summary>The schema as a file</summary>
					<Code>{draft.text}</Code>
				</details>
			)}
		</>
	);
}
