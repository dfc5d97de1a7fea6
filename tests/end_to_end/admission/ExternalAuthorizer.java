import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.authorizer.AuthorizerServerInfo;

/** Allows two users everything. Like the authorizers of Ranger and Keycloak, it has no ACLs to list or change. */
public class ExternalAuthorizer implements Authorizer {
  static AuthorizationResult decide(AuthorizableRequestContext request) {
    var isKnown = Set.of("ANONYMOUS", "mirror").contains(request.principal().getName());
    return isKnown ? AuthorizationResult.ALLOWED : AuthorizationResult.DENIED;
  }

  @Override
  public List<AuthorizationResult> authorize(AuthorizableRequestContext request, List<Action> actions) {
    return actions.stream().map(_ -> decide(request)).toList();
  }

  @Override
  public AuthorizationResult authorizeByResourceType(
      AuthorizableRequestContext request, AclOperation operation, ResourceType type) {
    return decide(request);
  }

  @Override
  public Iterable<AclBinding> acls(AclBindingFilter filter) {
    throw new UnsupportedOperationException();
  }

  @Override
  public List<CompletionStage<AclCreateResult>> createAcls(AuthorizableRequestContext request, List<AclBinding> acls) {
    throw new UnsupportedOperationException();
  }

  @Override
  public List<CompletionStage<AclDeleteResult>> deleteAcls(
      AuthorizableRequestContext request, List<AclBindingFilter> filters) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Map<Endpoint, CompletionStage<Void>> start(AuthorizerServerInfo server) {
    return server.endpoints().stream().collect(Collectors.toMap(one -> one, _ -> CompletableFuture.completedFuture(null)));
  }

  @Override
  public void configure(Map<String, ?> configs) {}

  @Override
  public void close() {}
}
