/** The fields that an evaluation on this node and one across the federation share. */
import { useId } from "preact/hooks";
import { Field } from "../../components/index.ts";
import { HorizonsField, LABELS } from "./fileFields.tsx";
import { readHorizons, readSubgroups, readText } from "./formValues.ts";
import { getModelName, listColumns, type Usable } from "./task.ts";

export function QuestionFields({ model, task }: Usable) {
	const columns = useId();
	return (
		<>
			<Field
				label={LABELS["--by"]}
				hint="Group the rows by a column, such as sex, or by ranges, such as age:18,65,100."
			>
				<input name="by" list={columns} />
			</Field>
			<datalist id={columns}>
				{listColumns(model).map((name) => (
					<option key={name} value={name} />
				))}
			</datalist>
			<Field label={LABELS["--where"]} hint="Use only the rows that meet a condition, such as age >= 65.">
				<input name="where" />
			</Field>
			{task === "survival" && <HorizonsField />}
		</>
	);
}

export function readQuestion(form: FormData, { model }: Usable) {
	return {
		job: getModelName(model),
		by: readSubgroups(form, listColumns(model)),
		where: readText(form, "where"),
		horizons: readHorizons(form),
	};
}
