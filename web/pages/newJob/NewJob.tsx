/** The New job page: a form that builds a job file, which the node validates as the user types. */
import { useRef, useState } from "preact/hooks";
import { Code, Download, Empty, Field, Loaded, Page, Section } from "../../components/index.ts";
import { useQuery, useSettled } from "../../rpc/hooks.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { formOf, type Surroundings, type Typed, withTyped } from "./form.ts";
import { type FormField, fieldAt } from "./jobFile.ts";
import { Verdict } from "./Verdict.tsx";

type OnType = (key: string, text: string) => void;

export function NewJob() {
	const [typed, setTyped] = useState<Typed>({});
	const list = useQuery("data.list", {});
	const federation = useQuery("federation.show", {}, { on: ["federation."] });
	const datasets = list.data?.datasets.map(({ name }) => name) ?? [];
	const name = datasets.find((one) => one === typed["data.set"]) ?? datasets[0];
	const shown = useQuery("data.show", name && (federation.data || federation.error) ? { name } : undefined);
	// Keep the form and its focus while another dataset loads.
	const data = useLatest(shown.data);
	const members = federation.data?.standing === "member" ? federation.data.members.length : 1;
	const onType: OnType = (key, text) => setTyped((before) => withTyped(before, key, text));
	return (
		<Page
			title="New job"
			description="The job is checked as you type against the charter and this organization's policy and budget. Checking spends no budget."
		>
			<Loaded query={list}>
				{() =>
					name === undefined ? (
						<Empty>
							A job needs a dataset. Ask the node's operator to register one with{" "}
							<code>althing data add</code>.
						</Empty>
					) : (
						<Loaded query={{ ...shown, data }}>
							{(dataset) => <Editor around={{ dataset, datasets, members }} typed={typed} onType={onType} />}
						</Loaded>
					)
				}
			</Loaded>
		</Page>
	);
}

function useLatest<T>(value: T | undefined): T | undefined {
	const latest = useRef(value);
	latest.current = value ?? latest.current;
	return latest.current;
}

/** Keeps the last result until a new one arrives. `isCurrent` says whether it applies to this exact file. */
function useCheck(file: string) {
	const settled = useSettled(file);
	const { data, error } = useQuery("job.check", { file: settled }, { on: ["job.state"] });
	const found: ResultOf<"job.check"> = useLatest(data) ?? { problems: [] };
	return { ...found, error, isCurrent: settled === file && data !== undefined };
}

function Editor({
	around,
	typed,
	onType,
}: {
	readonly around: Surroundings;
	readonly typed: Typed;
	readonly onType: OnType;
}) {
	const [edited, setEdited] = useState<string | undefined>(undefined);
	const form = formOf(around, typed);
	const isForm = edited === undefined;
	const file = edited ?? form.file;
	const check = useCheck(file);
	const problems = check.problems.map(({ key, line, message }) => {
		const field = isForm ? fieldAt(form.fields, key) : undefined;
		const where = field?.label ?? [line && `Line ${line}`, key].filter(Boolean).join(", ");
		return { field, message, text: where ? `${where}: ${message}` : message };
	});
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
			{isForm && (
				<div class="stack">
					{form.groups.map(({ title, fields }) => (
						<Section key={title} title={title}>
							<div class="fields">
								{fields.map((field) => (
									<Input
										key={field.key}
										field={field}
										onType={onType}
										error={problems.find((one) => one.field === field)?.message}
									/>
								))}
							</div>
						</Section>
					))}
				</div>
			)}
			<div class={isForm ? "stack" : "columns"}>
				<Verdict {...check} problems={problems.map(({ text }) => text)} />
				{fileSection}
			</div>
		</div>
	);
}

function Input({
	field,
	error,
	onType,
}: {
	readonly field: FormField;
	readonly error: string | undefined;
	readonly onType: OnType;
}) {
	const { key, label, hint, options, text } = field;
	return (
		<Field label={label} hint={hint} error={error}>
			{options ? (
				<select value={text} onChange={(event) => onType(key, event.currentTarget.value)}>
					{Array.from(options, ([value, name]) => (
						<option key={value} value={value}>
							{name}
						</option>
					))}
				</select>
			) : (
				<input
					value={text}
					autocomplete="off"
					autocapitalize="none"
					spellcheck={false}
					onInput={(event) => onType(key, event.currentTarget.value)}
				/>
			)}
		</Field>
	);
}
