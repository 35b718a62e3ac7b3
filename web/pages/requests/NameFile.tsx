/** Names this organization's file for a job that asks for one, and offers a mapping. The request can be approved afterward. */
import { useState } from "preact/hooks";
import type { FileFit } from "#node/api/jobs/fileFit.ts";
import { Confirm, Failure, FilePicker, Notice, Section, Warnings } from "../../components/index.ts";
import { call } from "../../rpc/call.ts";
import { useAction } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import { AcceptField } from "../files/AcceptField.tsx";
import { useReading } from "../files/FileChoice.tsx";
import type { GivenFile } from "../files/fileQuestions.ts";
import { Mismatches } from "./Mismatches.tsx";

interface Props {
	readonly job: string;
	readonly needsFile: boolean;
}

/** A file that has been compared with the job's schema, and is not registered yet. */
interface Offer {
	readonly file: Omit<GivenFile, "headerLine"> & { readonly job: string; readonly person?: false };
	readonly review: boolean;
	readonly accept: boolean;
	readonly answers: Readonly<Record<string, string>>;
	readonly fit: FileFit;
}

export function NameFile({ job, needsFile }: Props) {
	const [warnings, setWarnings] = useState<readonly string[]>([]);
	const [offer, setOffer] = useState<Offer>();
	const [path, setPath] = useState<string>();
	const { reading, options } = useReading({ hasSchema: true });

	async function register({ file, review, accept, answers }: Offer): Promise<void> {
		const named = await call("job.file", { ...file, review, accept, answers, acceptMapping: true });
		setWarnings(named.warnings);
		setOffer(undefined);
	}
	async function check({ review, perRow, accept }: Record<string, string | undefined>): Promise<void> {
		if (path === undefined) throw new Error("Choose a file first.");
		const file = { job, path, ...reading };
		const named = { ...file, ...(perRow !== undefined && { person: false as const }) };
		const checked = {
			file: named,
			review: review !== undefined,
			accept: accept !== undefined,
			answers: {},
			fit: await call("data.match", file),
		};
		setWarnings([]);
		if (checked.fit.mismatches.length === 0) await register(checked);
		else setOffer(checked);
	}
	const accept = useAction(register);
	const answer = useAction(async (earlier: Offer, id: string, choice: string) => {
		const answers = { ...earlier.answers, [id]: choice };
		const { person: _, ...file } = earlier.file;
		setOffer({ ...earlier, answers, fit: await call("data.match", { ...file, answers }) });
	});
	const isBlocked = offer?.fit.mismatches.some(({ status }) => status === "blocking");
	const hasQuestions = !isBlocked && offer?.fit.mismatches.some(({ status }) => status === "question");

	return (
		<Section
			title="Your file"
			description="The file stays on this node, which compares it with the requested columns."
		>
			{!needsFile && offer === undefined && <Notice tone="neutral">The file is registered.</Notice>}
			<Warnings texts={warnings} />
			{offer && <Mismatches fit={offer.fit} onAnswer={(id, choice) => answer.run(offer, id, choice)} />}
			<Failure error={answer.error ?? accept.error} />
			{may("job.file") ? (
				<div class="row">
					{offer && (
						<button
							type="button"
							class="primary"
							disabled={hasQuestions}
							aria-disabled={accept.isBusy || answer.isBusy}
							onClick={() => accept.run(offer)}
						>
							{isBlocked ? "Report that the file does not fit" : "Accept the mapping"}
						</button>
					)}
					<Confirm
						label={needsFile && offer === undefined ? "Select the file" : "Select another file"}
						verb="Check the file"
						title="Select your file"
						onConfirm={check}
						{...(offer === undefined && { kind: "primary" })}
					>
						<FilePicker label="Data file" value={path} onChange={setPath} allowsTyping />
						{options}
						<label>
							<input type="checkbox" name="review" /> Approve the training separately, after seeing how the
							file differs from the others’
						</label>
						<label>
							<input type="checkbox" name="perRow" /> If the job names no person, protect single rows even if
							a person has several (--no-person)
						</label>
						<AcceptField />
					</Confirm>
				</div>
			) : (
				needsFile && (
					<p class="muted">An admin must select the data file before you can approve this request.</p>
				)
			)}
		</Section>
	);
}
