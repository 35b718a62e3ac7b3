/** The fields that the forms for an evaluation and for predictions share, and the node's messages about them. */
import { MAX_UPLOAD_MIB } from "#node/api/jobs/uploadLimits.ts";
import { Field, Notice, Sentence } from "../../components/index.ts";
import type { RpcError } from "../../rpc/error.ts";
import { session } from "../../rpc/session.ts";
import { AcceptField, isAcceptable } from "../files/AcceptField.tsx";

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
	"--accept": "Use the file anyway",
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
		<>
			<Notice tone="bad">
				<Message text={error.message} /> {error.status > 0 && <code class="muted">{error.code}</code>}
			</Notice>
			{isAcceptable(error) && <AcceptField />}
		</>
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
	const hint = `Choose a CSV, Excel, Parquet, JSON, SPSS, Stata or SAS file of up to ${MAX_UPLOAD_MIB} MiB. The node reads the file but does not keep it.`;
	return (
		<Field label={label} hint={hint}>
			<input type="file" name="file" required />
		</Field>
	);
}

export function HorizonsField() {
	return (
		<Field
			label={LABELS["--horizons"]}
			hint="The times at which to predict the risk, such as 365,1825. Leave this empty to use the model’s own horizons."
		>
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
							? "If you leave this unchecked, the file’s column names, units and codes are converted in the same way as your organization’s training file."
							: "Your organization’s training file was converted, because its column names, units or codes differed from the model’s. Your file will not be converted, so check it against the columns on the model card. An admin can use a file with the same names, units and codes as the original training file."}
					</div>
				</div>
			)}
			<details>
				<summary>How to read the file</summary>
				<div class="stack">
					<p class="muted">
						Set these options only if the node asks for them. To set a format for individual columns, use the
						form weight=comma; height=point.
					</p>
					<div class="fields">
						<Field
							label={LABELS["--missing-values"]}
							hint="Codes that mark a missing value, separated by commas, such as -99,999."
						>
							<input name="missingValues" />
						</Field>
						<Field label={LABELS["--decimal"]} hint="Enter “point” or “comma”.">
							<input name="decimal" />
						</Field>
						<Field label={LABELS["--date-format"]} hint="Enter dmy, mdy or ymd.">
							<input name="dateFormat" />
						</Field>
						<Field label={LABELS["--sheet"]} hint="The name of the sheet in the workbook.">
							<input name="sheet" />
						</Field>
						<Field label={LABELS["--encoding"]} hint="The character encoding, such as windows-1250.">
							<input name="encoding" />
						</Field>
						<Field label={LABELS["--layout"]}>
							<select name="layout">
								<option value="">Detect</option>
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
