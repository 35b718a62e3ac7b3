/** The form that predicts every row of a file, and saves the predictions as CSV. */
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { saveFile } from "../../components/Download.tsx";
import { Notice, Section } from "../../components/index.ts";
import { counted } from "../../format.ts";
import { call } from "../../rpc/call.ts";
import { useAction } from "../../rpc/hooks.ts";
import { FormFailure, HorizonsField, ReadingOptions, UploadField, Warnings } from "./fileFields.tsx";
import { readFormats, readHorizons, readUpload } from "./formValues.ts";
import { parseThreshold } from "./Threshold.tsx";
import { getModelName, type Usable } from "./task.ts";

interface PredictProps extends Usable {
	/** As it was typed. */
	readonly thresholdText: string;
	/** Further fields. */
	readonly children?: ComponentChildren;
}

export function Predict({ model, task, isMapped, thresholdText, children }: PredictProps) {
	const [saved, setSaved] = useState<{ text: string; warnings: (string | undefined)[] } | undefined>(
		undefined,
	);
	const threshold = parseThreshold(thresholdText);
	const action = useAction(async (form: FormData) => {
		setSaved(undefined);
		if (threshold === undefined && thresholdText !== "")
			throw new Error("Correct the threshold, or clear it.");
		const file = await readUpload(form);
		const params = { job: getModelName(model), file, threshold, horizons: readHorizons(form) };
		const { csv, rows, ...found } = await call("upload.predict", { ...params, ...readFormats(form) });

		const name = `${file.name.replace(/(\.\w+)?(\.gz)?$/, "")}-predictions.csv`;
		saveFile({ name, content: csv });
		const warnings = [found.unfinishedWarning, ...found.warnings.map(({ message }) => message)];
		setSaved({
			text: `Saved ${name}, with ${counted(rows, "row")} of predictions.`,
			warnings,
		});
	});
	function submit(event: Event & { readonly currentTarget: HTMLFormElement }): void {
		event.preventDefault();
		void action.run(new FormData(event.currentTarget));
	}
	const decision =
		threshold === undefined
			? "Choose a threshold to add a column with a 0 or 1 decision for each row."
			: `The CSV will include a column that is 1 if the probability is at least ${threshold}.`;
	return (
		<Section
			title="Download predictions"
			description="You get one line of predictions for each row of your file, with its number and its ID. The file does not need to contain outcomes."
		>
			<form class="stack" onSubmit={submit}>
				<UploadField label="File to predict" />
				{task === "survival" && (
					<div class="fields">
						<HorizonsField />
						{children}
					</div>
				)}
				<ReadingOptions isMapped={isMapped} />
				<FormFailure error={action.error} />
				<div class="row">
					<button type="submit" class="primary" aria-disabled={action.isBusy}>
						Download CSV
					</button>
					<span class="muted" role="status">
						{action.isBusy ? "Predicting…" : task !== "regression" && decision}
					</span>
				</div>
			</form>
			{saved && <Notice tone="good">{saved.text}</Notice>}
			<Warnings messages={saved?.warnings ?? []} />
		</Section>
	);
}
