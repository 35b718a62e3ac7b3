/** The form that asks every member to evaluate a model on its own records. */
import { useRef, useState } from "preact/hooks";
import { Confirm, Field } from "../../components/index.ts";
import { href, navigate } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import { readText } from "./formValues.ts";
import { QuestionFields, readQuestion } from "./questionFields.tsx";
import type { Usable } from "./task.ts";

export function FederatedForm(usable: Usable) {
	const form = useRef<HTMLFormElement>(null);
	const [hasNoise, setHasNoise] = useState(usable.model.cost.status !== "not_private");
	const [epsilon, setEpsilon] = useState("1");
	async function propose(): Promise<void> {
		const fields = new FormData(form.current!);
		const { id } = await call("model.proposeValidation", {
			...readQuestion(fields, usable),
			dataset: readText(fields, "dataset"),
			...(hasNoise
				? { epsilon: Number(epsilon) }
				: { exact: true, ...(readText(fields, "sites") && { sites: true }) }),
		});
		navigate(href(["jobs", id]));
	}
	return (
		<>
			<form ref={form} class="fields" onSubmit={(event) => event.preventDefault()}>
				<Field
					label="Dataset"
					hint="Leave this empty to use each member’s test set of the dataset that the model was trained on."
				>
					<input name="dataset" />
				</Field>
				<QuestionFields {...usable} />
				<Field label="Protection">
					<select
						value={hasNoise ? "noised" : "exact"}
						onChange={({ currentTarget }) => setHasNoise(currentTarget.value === "noised")}
					>
						<option value="noised">With noise</option>
						<option value="exact">Without noise</option>
					</select>
				</Field>
				{!hasNoise && (
					<Field label="Results" hint="To show metrics for each member, each member’s policy must allow it.">
						<select name="sites">
							<option value="">Pooled only</option>
							<option value="yes">Also for each member</option>
						</select>
					</Field>
				)}
				{hasNoise && (
					<Field label="Epsilon" hint="This is charged to each member’s privacy budget.">
						<input
							type="number"
							min="0"
							step="any"
							value={epsilon}
							onInput={({ currentTarget }) => setEpsilon(currentTarget.value)}
						/>
					</Field>
				)}
			</form>
			<div class="row">
				<Confirm label="Propose" kind="primary" title="Propose this evaluation?" onConfirm={propose}>
					<p>
						The job is signed on behalf of this organization. Each member reviews what the job reveals and
						decides whether to take part.{" "}
						{hasNoise
							? `It spends an epsilon of ${epsilon}, which cannot be recovered.`
							: "It spends no privacy budget, but its exact results cannot be taken back."}
					</p>
				</Confirm>
				<span class="muted">The result and its report appear on the job’s page.</span>
			</div>
		</>
	);
}
