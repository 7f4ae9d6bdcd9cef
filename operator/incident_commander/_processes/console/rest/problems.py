"""Conversion of exceptions to redacted ``application/problem+json`` responses."""

from collections.abc import Mapping
from http import HTTPStatus
from math import ceil

from fastapi.exceptions import RequestValidationError
from starlette.exceptions import HTTPException
from starlette.responses import Response

from incident_commander._facts.redaction.outbound import redact
from incident_commander._processes.console.rest.models import ProblemDetails
from incident_commander._processes.user_requests.errors import DecisionRefused, InvalidRequest, PermissionMissing
from incident_commander.errors import ClusterError, IncidentCommanderError, Throttled

MEDIA_TYPE = "application/problem+json"
_MAX_DETAIL_LENGTH = 2048
_CLUSTER_ADVICE = {
    401: "log in again",
    403: "ask a cluster administrator for the permission",
    404: "check the name and namespace; finished Incidents are deleted after the retention period",
    409: "reload and retry",
    422: "correct the request and retry",
}


class ApiError(IncidentCommanderError):
    """An error response with a CamelCase ``reason``, the problem and the next step."""

    def __init__(
        self, status: int, reason: str, detail: str, advice: str = "", *, headers: Mapping[str, str] | None = None
    ) -> None:
        super().__init__(detail)
        self.status, self.reason, self.advice = status, reason, advice
        self.headers = dict(headers or {})


def build_problem_response(exception: Exception) -> Response:
    """Build the response for an exception. An unexpected one gives a 500 without details."""
    error = _classify_error(exception)
    problem = ProblemDetails(
        title=HTTPStatus(error.status).phrase,
        status=error.status,
        reason=error.reason,
        detail=redact(str(error).encode(errors="replace").decode())[:_MAX_DETAIL_LENGTH],
        advice=redact(error.advice),
    )
    challenge = {"WWW-Authenticate": "Bearer"} if error.status == HTTPStatus.UNAUTHORIZED else {}
    return Response(problem.model_dump_json(), error.status, challenge | error.headers, MEDIA_TYPE)


def _classify_error(error: Exception) -> ApiError:
    match error:
        case ApiError():
            return error
        case PermissionMissing():
            return ApiError(403, error.reason, str(error), error.advice)
        case DecisionRefused():
            return ApiError(422 if isinstance(error, InvalidRequest) else 409, error.reason, str(error), error.advice)
        case RequestValidationError():
            problems = (f"{'.'.join(map(str, problem['loc']))}: {problem['msg']}" for problem in error.errors())
            return ApiError(422, "InvalidRequest", "; ".join(problems), "correct the request; /docs describes it")
        case HTTPException():
            reason = HTTPStatus(error.status_code).phrase.replace(" ", "")
            return ApiError(error.status_code, reason, error.detail, "/docs lists the routes", headers=error.headers)
        case ClusterError() if error.status in _CLUSTER_ADVICE:
            return ApiError(error.status, error.reason, str(error), _CLUSTER_ADVICE[error.status])
        case ClusterError():
            headers = {"Retry-After": str(ceil(error.retry_after) if isinstance(error, Throttled) else 5)}
            return ApiError(
                503,
                "ClusterUnavailable",
                f"the Kubernetes API request failed: {error}",
                "retry shortly",
                headers=headers,
            )
    return ApiError(500, "InternalError", "the console failed to handle the request", "check the console's log")
