/** The parts that the registers' forms share. */
import { useRef } from "preact/hooks";
import type { Entry } from "#src/audit/entry.ts";
import { actorText } from "#src/compliance/actorText.ts";
import { Field } from "../../components/index.ts";
import { formatDate, formatWords } from "../../format.ts";
import { call } from "../../rpc/call.ts";
import { RpcError } from "../../rpc/error.ts";
import { LABELS, refusalText } from "./refusals.ts";

export type Fields = Readonly<Record<string, string>>;

/** Like {@link call}, with errors in the terms of the forms. */
export const submit: typeof call = (name, params) =>
	call(name, params).catch((thrown) => {
		const error = RpcError.from(thrown);
		throw new RpcError({
			code: error.code,
			status: error.status,
			facts: error.facts,
			detail: refusalText(error),
		});
	});

export function recordedText({ time, actor }: Pick<Entry, "time" | "actor">): string {
	return `${formatDate(time)} by ${actorText(actor ?? null)}`;
}

/** The options of a `select`. An empty value comes first if `none` gives its text. */
export function Options<Value extends string>(props: {
	readonly values: readonly Value[];
	readonly chosen?: string | null | undefined;
	readonly none?: string | undefined;
	readonly text?: (value: Value) => string;
}) {
	const { values, chosen, none, text = formatWords } = props;
	return (
		<>
			{none && <option value="">{none}</option>}
			{values.map((value) => (
				<option key={value} value={value} selected={value === chosen}>
					{text(value)}
				</option>
			))}
		</>
	);
}

export function CountryField({ value }: { readonly value: string | undefined }) {
	return (
		<Field label={LABELS.country} hint="A two-letter code, such as DE.">
			<input name="country" required pattern="[A-Za-z]{2}" title="Two letters" defaultValue={value} />
		</Field>
	);
}

interface Document {
	readonly documentSha256: string;
	readonly reference?: string | undefined;
}

/**
 * Returns the fields for a supporting document, and a function that reads them.
 * @param earlier the document that stays on record unless another file is chosen
 */
export function useDocument(earlier?: Document) {
	const chosen = useRef<HTMLInputElement>(null);
	async function read({ reference }: Fields): Promise<Document> {
		const file = chosen.current?.files?.[0];
		const documentSha256 = file === undefined ? earlier!.documentSha256 : await sha256Of(file);
		return { documentSha256, reference: reference?.trim() || undefined };
	}

	const hint = "The document stays on this device. Only its hash is recorded in the audit log.";
	const fields = (
		<>
			<Field
				label="Document"
				hint={earlier ? `Leave this empty to keep the recorded document. ${hint}` : hint}
			>
				<input ref={chosen} type="file" required={earlier === undefined} />
			</Field>
			<Field label={LABELS.reference} hint="Optional. Where an auditor can find the document.">
				<input name="reference" defaultValue={earlier?.reference} />
			</Field>
		</>
	);
	return { fields, read };
}

async function sha256Of(file: File): Promise<string> {
	const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", await file.arrayBuffer()));
	return Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("");
}
