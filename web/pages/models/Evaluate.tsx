/** The form that evaluates a model on this node, and compares it with another. */
import { useId, useState } from "preact/hooks";
import { Field, FilePicker, Section } from "../../components/index.ts";
import { useAction, useQuery } from "../../rpc/hooks.ts";
import { may, seesExactValues } from "../../rpc/session.ts";
import { type Evaluation, evaluate, type Question, type Records } from "./evaluation.ts";
import { FederatedForm } from "./FederatedForm.tsx";
import { FormFailure, ReadingOptions, UploadField } from "./fileFields.tsx";
import { readFormats, readText, readUpload } from "./formValues.ts";
import { QuestionFields, readQuestion } from "./questionFields.tsx";
import { getModelName, type Usable } from "./task.ts";

const SOURCES = {
	upload: { label: "A file on this computer", isAllowed: () => may("upload.validate") },
	path: { label: "A file on the node", isAllowed: () => may("file.list") },
	dataset: { label: "A whole dataset", isAllowed: () => may("model.validate") },
	testSet: { label: "A dataset’s test set", isAllowed: seesExactValues },
	federation: { label: "All members’ records", isAllowed: () => may("model.proposeValidation") },
};
type Source = keyof typeof SOURCES;
type LocalSource = Exclude<Source, "federation">;

interface EvaluateProps extends Usable {
	/** Receives undefined when a new evaluation starts. */
	readonly onEvaluated: (evaluation: Evaluation | undefined) => void;
}

export function Evaluate(props: EvaluateProps) {
	// A study fits all records, so it has no test set.
	const offered = (Object.keys(SOURCES) as Source[]).filter(
		(one) => SOURCES[one].isAllowed() && !(one === "testSet" && props.model.analysis),
	);
	const [source, setSource] = useState(offered[0]!);
	const group = useId();
	return (
		<Section title="Evaluate" description={describeOtherRoles()}>
			<fieldset class="field">
				<legend>Records</legend>
				<div class="row choices">
					{offered.map((one) => (
						<label key={one}>
							<input type="radio" name={group} checked={one === source} onChange={() => setSource(one)} />{" "}
							{SOURCES[one].label}
						</label>
					))}
				</div>
			</fieldset>
			{source === "federation" ? <FederatedForm {...props} /> : <LocalForm {...props} source={source} />}
		</Section>
	);
}

function describeOtherRoles(): string {
	const start = "Measure the model’s performance on records with known outcomes.";
	if (!seesExactValues())
		return `${start} An admin or a privacy officer can also use this organization’s datasets, and an admin can use files on the node.`;
	if (may("upload.validate")) return start;
	return `${start} A data scientist or an admin can also evaluate it on a file or on all members’ records, and download predictions.`;
}

function LocalForm({ source, onEvaluated, ...usable }: EvaluateProps & { readonly source: LocalSource }) {
	const [path, setPath] = useState<string | undefined>(undefined);
	const isFile = source === "upload" || source === "path";
	const action = useAction(async (form: FormData) => {
		onEvaluated(undefined);
		const question = { ...readQuestion(form, usable), ...readRival(form) };
		onEvaluated(await evaluate(question, ...(await readRecords(form, source, path))));
	});
	function submit(event: Event & { readonly currentTarget: HTMLFormElement }): void {
		event.preventDefault();
		void action.run(new FormData(event.currentTarget));
	}
	return (
		<form class="stack" onSubmit={submit}>
			{source === "upload" && <UploadField label="Labeled file" />}
			{source === "path" && <FilePicker label="Labeled file" value={path} onChange={setPath} />}
			<div class="fields">
				{!isFile && <DatasetField chosen={usable.dataset} />}
				<QuestionFields {...usable} />
				{usable.model.records?.person !== undefined && <WeightsField />}
				<RivalFields key={source === "testSet"} {...usable} offersOwn={source === "testSet"} />
			</div>
			{isFile && <ReadingOptions isMapped={usable.isMapped} />}
			<FormFailure error={action.error} />
			<div class="row">
				<button type="submit" class="primary" aria-disabled={action.isBusy}>
					Evaluate
				</button>
				<span class="muted" role="status">
					{action.isBusy ? "Evaluating…" : "This uses no privacy budget."}
				</span>
			</div>
		</form>
	);
}

async function readRecords(
	form: FormData,
	source: LocalSource,
	path: string | undefined,
): Promise<[Records, name: string]> {
	const weights = (["persons", "rows"] as const).find((one) => one === readText(form, "weights"));
	if (source === "upload") {
		const file = await readUpload(form);
		return [{ kind: "upload", params: { file, weights, ...readFormats(form) } }, file.name];
	}
	if (source === "path") {
		if (path === undefined) throw new Error("Choose a file from the list first.");
		return [{ kind: "node", params: { path, weights, ...readFormats(form) } }, path];
	}
	const dataset = readText(form, "dataset");
	if (source === "dataset") return [{ kind: "node", params: { dataset, weights } }, `dataset ${dataset}`];
	return [{ kind: "testSet", params: { dataset, weights } }, `the test set of ${dataset}`];
}

function DatasetField({ chosen }: { readonly chosen: string | undefined }) {
	const { datasets = [] } = useQuery("data.list", {}).data ?? {};
	const names = datasets.map(({ name }) => name).sort((a, b) => Number(b === chosen) - Number(a === chosen));
	return (
		<Field label="Dataset" hint="The dataset must have the columns that the model uses.">
			<select key={names.join()} name="dataset" required>
				{names.map((name) => (
					<option key={name}>{name}</option>
				))}
			</select>
		</Field>
	);
}

function WeightsField() {
	return (
		<Field label="Weights" hint="With any choice, the confidence intervals account for clustering by person.">
			<select name="weights">
				<option value="">As in the model’s training</option>
				<option value="persons">Each person counts once</option>
				<option value="rows">Every row counts equally</option>
			</select>
		</Field>
	);
}

function RivalFields({ model, offersOwn }: Usable & { readonly offersOwn: boolean }) {
	const [rival, setRival] = useState("");
	const { models = [] } = useQuery("model.list", {}).data ?? {};
	const others = models.filter((one) => getModelName(one) !== getModelName(model));
	return (
		<>
			<Field label="Compare with" hint="Both models are evaluated on the same rows.">
				<select name="rival" value={rival} onChange={({ currentTarget }) => setRival(currentTarget.value)}>
					<option value="">Nothing</option>
					<option value="column">A column of my scores</option>
					{offersOwn && <option value="own">A model fitted here</option>}
					{others.map((one) => (
						<option key={one.id} value={getModelName(one)}>
							{one.name}
							{one.analysis && `, analysis ${one.analysis.number}`} ({one.job.slice(0, 8)})
						</option>
					))}
				</select>
			</Field>
			{rival === "column" && (
				<Field label="Column of scores" hint="The column that contains your current model’s predictions.">
					<input name="againstColumn" required />
				</Field>
			)}
		</>
	);
}

function readRival(form: FormData): Pick<Question, "against" | "againstColumn"> {
	const rival = readText(form, "rival");
	return rival === "column" ? { againstColumn: readText(form, "againstColumn") } : { against: rival };
}
