/** Chooses a file, and how the node reads it. */
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Failure, FilePicker, Notice, Section } from "../../components/index.ts";
import type { RpcError } from "../../rpc/error.ts";
import { useSettled } from "../../rpc/hooks.ts";
import type { Typed } from "../forms/fields.ts";
import { Inputs } from "../forms/Input.tsx";
import { askReading, type GivenFile } from "./fileQuestions.ts";

const OPTIONS = "under “How to read the file”";

/** The node's messages name the command line's flags, so these say where the page has the same setting. */
const REMEDIES: Readonly<Record<string, string>> = {
	"data.choose_sheet": `Change the sheet ${OPTIONS}.`,
	"data.no_header": `Change the header line ${OPTIONS}.`,
	"data.ambiguous_numbers": `Choose the decimal mark ${OPTIONS}.`,
	"data.ambiguous_dates": `Choose the date order ${OPTIONS}.`,
	"data.not_numeric": `If these cells represent missing values, enter them as missing-value codes ${OPTIONS}.`,
	"data.exists": "Choose another name, or remove the existing dataset on its page under Datasets.",
};

/** Shows an error of a file, with its remedy in the dashboard. */
export function FileFailure({ error }: { readonly error: RpcError | undefined }) {
	const remedy = error && REMEDIES[error.code];
	return (
		<>
			<Failure error={error} />
			{remedy && <Notice tone="neutral">{remedy}</Notice>}
		</>
	);
}

/** Returns the reading options as of the last pause in typing, and their folded fields. */
export function useReading({ hasSchema = false } = {}) {
	const [typed, update] = useState<Typed>({});
	const { fields, reading } = askReading(typed, hasSchema);
	const options = (
		<details class="reading">
			<summary>How to read the file</summary>
			<Inputs fields={fields} update={update} />
		</details>
	);
	return { reading: JSON.parse(useSettled(JSON.stringify(reading))) as typeof reading, options };
}

/** `children` is not a component and must not use hooks. */
export function FileChoice({ children }: { readonly children: (file: GivenFile) => ComponentChildren }) {
	const [path, setPath] = useState<string>();
	const { reading, options } = useReading();
	return (
		<>
			<Section title="File" description="The file stays on this node.">
				<FilePicker label="Data file" value={path} onChange={setPath} />
				{path !== undefined && options}
			</Section>
			{path !== undefined && children({ path, ...reading })}
		</>
	);
}
