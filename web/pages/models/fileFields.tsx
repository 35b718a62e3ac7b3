/** The fields that the forms for an evaluation and for predictions share, and the node's messages about them. */
import { MAX_UPLOAD_MIB } from "../../../node/api/jobs/uploadLimits.ts";
import { Field, Notice, Sentence } from "../../components/index.ts";
import type { RpcError } from "../../rpc/error.ts";
import { session } from "../../rpc/session.ts";

/** The node's remedies name flags. These are the labels of the fields that stand for them. */
export const LABELS = {
	"--by": "Subgroups",
	"--where": "Condition",
	"--horizons": "Horizons",
	"--sheet": "Sheet",
	"--missing-values": "Missing values",
	"--decimal": "Decimal mark",
	"--date-format": "Date order",
	"--encoding": "Encoding",
	"--layout": "Layout",
	"--no-mapping": "The file has the model’s column names, units and codes",
} as const;

const FLAG = new RegExp(
	`(?:([Pp])ass )?(${Object.keys(LABELS).join("|")}|--mapping(?: FILE)?)(?![\\w-])`,
	"g",
);

/** Shows a message with fields in place of flags. */
export function Message({ text }: { readonly text: string }) {
	const reworded = text.replace(FLAG, (_, verb: string | undefined, flag: string) => {
		const label: string | undefined = LABELS[flag as keyof typeof LABELS];
		const start = { P: "Use ", p: "use " }[verb ?? ""] ?? "";
		return start + (label === undefined ? "a mapping on the command line" : `the option “${label}”`);
	});
	return <Sentence text={reworded} />;
}

export function FormFailure({ error }: { readonly error: RpcError | undefined }) {
	if (error === undefined) return null;
	return (
		<Notice tone="bad">
			<Message text={error.message} /> {error.status > 0 && <code class="muted">{error.code}</code>}
		</Notice>
	);
}

export function Warnings({ messages }: { readonly messages: readonly (string | undefined)[] }) {
	return (
		<>
			{messages.map(
				(text) =>
					text && (
						<Notice key={text} tone="warning">
							<Message text={text} />
						</Notice>
					),
			)}
		</>
	);
}

export function UploadField({ label }: { readonly label: string }) {
	const hint = `CSV, Excel, Parquet, JSON, SPSS, Stata or SAS, of up to ${MAX_UPLOAD_MIB} MiB. The node reads it and does not keep it.`;
	return (
		<Field label={label} hint={hint}>
			<input type="file" name="file" required />
		</Field>
	);
}

export function HorizonsField() {
	return (
		<Field label={LABELS["--horizons"]} hint="Times such as 365,1825. Leave it empty for the model’s own.">
			<input name="horizons" />
		</Field>
	);
}

/** @param isMapped whether the model's dataset is read through a mapping */
export function ReadingOptions({ isMapped }: { readonly isMapped: boolean }) {
	const mayUseMapping = session.value?.role === "admin";
	return (
		<>
			{isMapped && (
				<div>
					<label>
						<input type="checkbox" name="unmapped" required={!mayUseMapping} /> {LABELS["--no-mapping"]}
					</label>
					<div class="muted">
						{mayUseMapping
							? "Otherwise its names, units and codes are converted like those of your organization’s training file."
							: "Your organization’s training file had other column names, units or codes than the model, and was converted. Your file is not converted, so check it against the columns on the model card. An admin can use a file in the original form."}
					</div>
				</div>
			)}
			<details>
				<summary>How to read the file</summary>
				<div class="stack">
					<p class="muted">
						Set these only if the node asks for them. For single columns, write weight=comma; height=point.
					</p>
					<div class="fields">
						<Field label={LABELS["--missing-values"]} hint="Codes such as -99,999.">
							<input name="missingValues" />
						</Field>
						<Field label={LABELS["--decimal"]} hint="Either point or comma.">
							<input name="decimal" />
						</Field>
						<Field label={LABELS["--date-format"]} hint="One of dmy, mdy and ymd.">
							<input name="dateFormat" />
						</Field>
						<Field label={LABELS["--sheet"]} hint="Its name in the workbook.">
							<input name="sheet" />
						</Field>
						<Field label={LABELS["--encoding"]} hint="Such as windows-1250.">
							<input name="encoding" />
						</Field>
						<Field label={LABELS["--layout"]}>
							<select name="layout">
								<option value="">Detect it</option>
								<option>row-names</option>
								<option>trailing-separator</option>
								<option>literal-quotes</option>
							</select>
						</Field>
					</div>
				</div>
			</details>
		</>
	);
}
