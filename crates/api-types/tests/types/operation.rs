//! Typed requests.

use firstcome_api_types::op;

#[test]
fn path_and_query_values_are_percent_encoded() {
    let request = op::list_user_sessions("a/../b?c#").page(5, Some("a+b=&c")).local();
    assert_eq!(
        request.target(),
        "/v1/admin/users/a%2F..%2Fb%3Fc%23/sessions?limit=5&cursor=a%2Bb%3D%26c&consistency=local"
    );
}
