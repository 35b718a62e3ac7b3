/** Worker thread that simulates jobs for utility forecasts. */
import { serveTasks } from "../../workers/serveTasks.ts";
import { type ForecastResult, type ForecastTask, performForecast } from "./forecastTask.ts";

serveTasks<ForecastTask, ForecastResult>(async (task) => ({ result: await performForecast(task) }));
