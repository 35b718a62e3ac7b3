/** The last step of registering a file: its name, its purpose, and the call of `data.add`. */
import { useState } from "preact/hooks";
import { addDataset } from "#node/rpc/addDataset.ts";
import { Notice, Section } from "../../components/index.ts";
import { href, navigate } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import { useAction } from "../../rpc/hooks.ts";
import type { ParamsOf } from "../../rpc/types.ts";
import { isAcceptable } from "../files/AcceptField.tsx";
import { FileFailure } from "../files/FileChoice.tsx";
import { askGrounds, type GivenFile } from "../files/fileQuestions.ts";
import { Form, type Typed } from "../forms/fields.ts";
import { Inputs } from "../forms/Input.tsx";

interface Props {
	readonly file: GivenFile;
	readonly suggestedName: string;
	readonly nameHint: string;
	/** Undefined until the steps above are complete. */
	readonly ready: Pick<ParamsOf<"data.add">, "description" | "mapping"> | undefined;
	/** What remains to be done while `ready` is undefined. */
	readonly pending: string;
}

export function Registration({
	file: { headerLine: _, ...file },
	suggestedName,
	nameHint,
	ready,
	pending,
}: Props) {
	const [typed, update] = useState<Typed>({});
	const form = new Form(typed);
	form.group("");
	const name = form.ask("text", { key: "name", label: "Name", hint: nameHint }, suggestedName).trim();
	const statement = askGrounds(form);

	const request = ready && { ...file, ...ready, name, statement };
	const perRow = { description: { ...(ready?.description as object), person: false } };
	const [chosen, setChosen] = useState<Partial<ParamsOf<"data.add">>>({});
	const [tried, setTried] = useState<string>();
	const register = useAction(async (changes: Partial<ParamsOf<"data.add">>) => {
		setTried(JSON.stringify(request));
		setChosen(changes);
		await addDataset(
			{ call: (method, params) => call(method, params as never) },
			{ ...request!, ...changes },
		);
		navigate(href(["datasets", name]));
	});
	// An error, and the offer to override it, apply only to the request that caused it.
	const error = tried === JSON.stringify(request) ? register.error : undefined;
	return (
		<Section title="Dataset">
			<Inputs fields={form.groups[0]!.fields} update={update} />
			<FileFailure error={error} />
			{register.isBusy && (
				<Notice tone="active">
					The node is reading the whole file. It will continue even if you leave this page.
				</Notice>
			)}
			<div class="row">
				<button
					type="button"
					class="primary"
					disabled={request === undefined}
					aria-disabled={register.isBusy}
					onClick={() => register.run({})}
				>
					Register
				</button>
				{isAcceptable(error) && (
					<button type="button" onClick={() => register.run({ ...chosen, accept: true })}>
						Register anyway
					</button>
				)}
				{error?.code === "data.choose_unit" && (
					<button type="button" onClick={() => register.run(perRow)}>
						Protect single rows
					</button>
				)}
				{request === undefined && <span class="muted">{pending}</span>}
			</div>
		</Section>
	);
}
