/** Names this organization's file for a job that asks for one. The request can be approved afterward. */
import { useState } from "preact/hooks";
import { Confirm, Field, Notice, Section, Sentence } from "../../components/index.ts";
import { call } from "../../rpc/call.ts";
import { may } from "../../rpc/session.ts";

interface Props {
	readonly job: string;
	readonly needsFile: boolean;
}

export function NameFile({ job, needsFile }: Props) {
	const [warnings, setWarnings] = useState<readonly string[]>([]);
	async function nameFile({ path = "", sheet, review }: Record<string, string | undefined>): Promise<void> {
		const named = await call("job.file", {
			job,
			path,
			sheet: sheet || undefined,
			review: review !== undefined,
		});
		setWarnings(named.warnings);
	}
	return (
		<Section
			title="Your file"
			description="It stays on this node, which checks that it has the requested columns."
		>
			{!needsFile && <Notice tone="neutral">The file is registered.</Notice>}
			{warnings.map((warning) => (
				<Notice key={warning} tone="warning">
					<Sentence text={warning} />
				</Notice>
			))}
			{may("job.file") ? (
				<div class="row">
					<Confirm
						label={needsFile ? "Name the file" : "Name another file"}
						verb="Check the file"
						kind="primary"
						title="Name your file"
						onConfirm={nameFile}
					>
						<Field label="Path" hint="The absolute path on the node's machine.">
							<input name="path" pattern="/.+" maxLength={4096} required />
						</Field>
						<Field label="Sheet" hint="Only for a workbook with several tables.">
							<input name="sheet" maxLength={256} />
						</Field>
						<label>
							<input type="checkbox" name="review" /> Approve the training separately, after seeing how the
							file differs from the others’
						</label>
					</Confirm>
				</div>
			) : (
				needsFile && <p class="muted">An admin must name the file before you can approve.</p>
			)}
		</Section>
	);
}
